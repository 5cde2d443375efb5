// Random changes alternate with restores of any backup, so the histories form a tree.

#include <set>

#include "tests/control_plane/lost/restore_plane.h"
#include "tests/support/seeded_random.h"

namespace plane {
namespace {

class RandomRestoresTest : public RestorePlane {
 protected:
  // A kind and a path. A membership has its group's path, a blank and its user's path.
  using Thing = std::pair<std::string, std::string>;
  using Things = std::set<Thing>;

  // Returns all that is neither revoked, nor deactivated, nor deleted.
  Things LiveThings() {
    Things live;
    const Answer people = Scim("GET", "Users?count=200");
    for (const api::JsonValue& user : api::ListAt(people.json, "Resources")) {
      live.emplace("user", "Users/" + api::TextAt(user, "id"));
      if (api::FlagAt(user, "active")) {
        live.emplace("active", "Users/" + api::TextAt(user, "id"));
      }
    }
    const Answer groups = Scim("GET", "Groups?count=200");
    for (const api::JsonValue& group : api::ListAt(groups.json, "Resources")) {
      const std::string path = "Groups/" + api::TextAt(group, "id");
      live.emplace("group", path);
      for (const api::JsonValue& member : api::ListAt(group, "members")) {
        live.emplace("member", path + " Users/" + api::TextAt(member, "value"));
      }
    }
    const Answer devices = a().Get("/api/v1/devices");
    for (const api::JsonValue& device : api::ListAt(devices.json, "")) {
      if (!api::FlagAt(device, "revoked")) {
        live.emplace("device", "/api/v1/devices/" + api::TextAt(device, "id"));
      }
    }
    const Answer resources = a().Get("/api/hyperfleet/v1/resources?size=100");
    for (const api::JsonValue& resource : api::ListAt(resources.json, "items")) {
      if (api::TextAt(resource, "deleted_time").empty()) {
        live.emplace(api::TextAt(resource, "kind"), api::TextAt(resource, "href"));
      }
    }
    return live;
  }

  // Returns the empty text if there is none of the kind.
  std::string Pick(const Things& live, const std::string& kind) {
    std::vector<std::string> paths;
    std::ranges::copy_if(made_, std::back_inserter(paths),
                         [&](const std::string& path) { return live.contains({kind, path}); });
    return paths.empty() ? "" : paths[random.Below(paths.size())];
  }

  void ChangeMember(const std::string& verb, const std::string& membership) {
    Patch(membership.substr(0, membership.find(' ')),
          R"({"path":"members","op":")" + verb + R"(","value":[{"value":")" +
              membership.substr(membership.rfind('/') + 1) + "\"}]}");
  }

  void AddThings(const Things& live) {
    const std::string name = "name-" + std::to_string(made_.size());
    const std::string user = made_.emplace_back(AddUser(name));
    made_.push_back("/api/v1/devices/" + EnrollAs(name).id);
    const std::string cluster = Pick(live, "Cluster");
    made_.push_back(cluster.empty() || random.Below(2) == 0 ? Cluster(name)
                                                            : AddPool(cluster, name));
    std::string group = Pick(live, "group");
    if (group.empty() || random.Below(3) == 0) {
      group = made_.emplace_back(
          "Groups/" + Scim("POST", "Groups", R"({"displayName":")" + name + "\"}").At("/id"));
    }
    const std::string older = Pick(live, "user");
    ChangeMember("add", made_.emplace_back(group + " " + (older.empty() ? user : older)));
  }

  // Returns all that the request has ended.
  Things RemoveOne(Things live) {
    constexpr const char* kKinds[] = {"user", "active", "group", "member", "device", "Cluster"};
    const std::string kind = kKinds[random.Below(std::size(kKinds))];
    const std::string path = Pick(live, kind);
    if (path.empty()) {
      return {};
    }
    if (kind == "active") {
      SetActive(path, false);
    } else if (kind == "member") {
      ChangeMember("remove", path);
    } else if (kind == "device") {
      a().Post(path + "/revoke");
    } else if (kind != "Cluster") {
      Scim("DELETE", path);
    } else if (Send("DELETE", path).status == 202 && random.Below(2) == 0) {
      a().Post(path + "/force-delete", kWhy);
    }
    std::erase_if(live, [left = LiveThings()](const Thing& one) { return left.contains(one); });
    EXPECT_TRUE(live.contains({kind, path})) << path;
    removed_.insert(live.begin(), live.end());
    return live;
  }

  // Makes some changes and one backup among them. Returns what they have ended.
  Things Serve() {
    Things ended;
    const std::uint64_t steps = 1 + random.Below(8);
    const std::uint64_t backup_step = random.Below(steps);
    for (std::uint64_t step = 0; step < steps; ++step) {
      if (random.Below(3) == 0) {
        ended.merge(RemoveOne(LiveThings()));
      } else {
        AddThings(LiveThings());
      }
      if (random.Below(3) == 0) {
        a().Post(random.Below(3) == 0 ? kUnkill : kKill, kWhy);
      }
      if (step == backup_step) {
        saved[Save()] = LiveThings();
      }
    }
    return ended;
  }

  bool WasRemovedByARequest(const Thing& thing) const {
    const std::string& path = thing.second;
    return removed_.contains(thing) ||
           removed_.contains({"group", path.substr(0, path.find(' '))}) ||
           removed_.contains({"user", path.substr(path.find(' ') + 1)});
  }

  support::SeededRandom random;
  std::map<std::size_t, Things> saved;

 private:
  std::vector<std::string> made_;  // The ids are random, so a seed needs this order.
  Things removed_;
};
ON_BOTH_STORES(RandomRestoresTest);

TEST_P(RandomRestoresTest, RemovesOnlyWhatSomebodyRemoved) {
  const bool is_on_files = GetParam() == "Files";
  saved[Save()] = {};
  AddThings({});
  ASSERT_EQ(LiveThings().size(), 6U);
  for (int round = 0; round < (is_on_files ? 14 : 3) && !HasFailure(); ++round) {
    SCOPED_TRACE(round);
    const Things ended = Serve();
    const std::size_t backup = random.Below(saved.size());
    const bool keeps_cache = !is_on_files || random.Below(3) > 0;
    if (!keeps_cache) {
      // Another replica starts, with the state of any earlier history or with none.
      flags["cache-dir"] = PathOf("cache-" + std::to_string(random.Below(2)));
    }
    Restore(backup);
    if (random.Below(3) > 0) {
      ApplyAll();
    }
    const Things live = LiveThings();
    for (const Thing& thing : saved[backup]) {
      const auto& [kind, path] = thing;
      EXPECT_TRUE(live.contains(thing) || WasRemovedByARequest(thing))
          << "ended: " << kind << " " << path;
      if (keeps_cache && (kind == "device" || kind == "active" || kind == "group")) {
        EXPECT_FALSE(live.contains(thing) && ended.contains(thing)) << "revived: " << path;
      }
    }
  }
}

}  // namespace
}  // namespace plane
