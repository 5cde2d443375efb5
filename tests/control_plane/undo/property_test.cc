// Random changes by a script and by others, and their undo.

#include <set>

#include <absl/strings/str_format.h>

#include "engine/base/text.h"
#include "tests/control_plane/undo/fixture.h"
#include "tests/support/seeded_random.h"

namespace undo_cases {
namespace {

// Active and finalizing resources by id.
using World = std::map<std::string, Answer>;

bool IsActiveIn(const World& world, const std::string& id) {
  return world.contains(id) && world.at(id).At("/deleted_time") == "<absent>";
}

std::string ContentIn(const World& world, const std::string& id) {
  if (!IsActiveIn(world, id)) {
    return "deleted";
  }
  std::string content;
  for (const char* part :
       {"/name", "/spec", "/labels", "/references", "/owner_references", "/tenancy"}) {
    content += world.at(id).At(part) + " ";
  }
  return content;
}

std::string VersionIn(const World& world, const std::string& id) {
  return world.contains(id) ? world.at(id).At("/generation") : "gone";
}

class UndoPropertyTest : public UndoTest {
 protected:
  std::size_t Below(std::size_t bound) { return random_.NextU64() % bound; }

  // The answers are plain, because checking each against the document takes longer than the rest.
  Answer Ask(const std::string& method, const std::string& path, const std::string& body,
             const HttpHeaders& headers) {
    Answer answer = a().Call({method, path, body, headers});
    EXPECT_LT(answer.status, 500) << answer.body;
    return answer;
  }

  void Look() {
    world.clear();
    const std::string list = kApi + "resources?size=100&fields=kind,name,href,spec,labels," +
                             "references,owner_references,tenancy,generation,deleted_time&cursor=";
    for (std::string next; next != "<absent>";) {
      const Answer page = Ask("GET", list + next, "", By(plane::kAlice, ""));
      for (const api::JsonValue& item : page.json.at("items").as_array()) {
        const Answer resource{{}, item};
        known[resource.At("/id")] = world[resource.At("/id")] = resource;
      }
      next = page.At("/next_cursor");
    }
  }

  // Picks by the order of creation, so that a seed repeats its run although the ids differ.
  const Answer* Pick(const std::string& org, const std::string& kind, bool is_active) {
    std::vector<const Answer*> found;
    for (const std::string& id : made_) {
      const Answer& resource = known.at(id);
      if (resource.At("/tenancy/org") == org && (kind.empty() || resource.At("/kind") == kind) &&
          IsActiveIn(world, id) == is_active) {
        found.push_back(&resource);
      }
    }
    return found.empty() ? nullptr : found[Below(found.size())];
  }

  std::string RandomContent(const std::string& org, const std::string& kind) {
    const std::size_t size = Below(4);
    std::string content =
        absl::StrFormat(R"("spec":{"size":%d},"labels":{"l":"%d"})", size, Below(2));
    if (kind == "Channel" || kind == "Note" || kind == "Version") {
      const std::string to = kind == "Version" ? "Version" : "Channel";
      const Answer* target = Below(2) == 0 ? Pick(org, to, true) : nullptr;
      content += "," + RefersTo(engine::LowerCase(to),
                                target ? std::vector{*target} : std::vector<Answer>());
    }
    return content;
  }

  void Create(const std::string& org, const HttpHeaders& by) {
    static const std::pair<std::string, std::string> kKinds[] = {
        {"Cluster", ""}, {"Pool", "Cluster"},    {"Note", "Cluster"}, {"Channel", ""},
        {"Channel", ""}, {"Version", "Channel"}, {"Build", "Version"}};
    const auto& [kind, parent] = kKinds[Below(std::size(kKinds))];
    const Answer* owner = parent.empty() ? nullptr : Pick(org, parent, true);
    const std::string content = RandomContent(org, kind);
    const Answer made =
        Ask("POST", (owner ? owner->At("/href") + "/" : kApi) + engine::LowerCase(kind) + "s",
            absl::StrFormat(R"({"kind":"%s","name":"n%d",%s})", kind, Below(3), content), by);
    if (made.status == 201) {
      made_.push_back(made.At("/id"));
    }
  }

  // Makes a random request, which the server may refuse.
  void Change(const std::string& user) {
    const std::string org = Below(3) == 0 ? "two" : "one";
    const HttpHeaders by = By(user, org);
    const std::size_t what = Below(16);
    const Answer* resource = Pick(org, "", what < 14);
    if (what < 5 || resource == nullptr) {
      Create(org, by);
      return Look();
    }
    const std::string href = resource->At("/href");
    if (what < 9) {
      Ask("PATCH", href, "{" + RandomContent(org, resource->At("/kind")) + "}", by);
    } else if (what < 13) {
      Ask("DELETE", href, "", by);
    } else if (what == 13) {
      Ask("POST", href + "/revert", R"({"generation":1})", by);
    } else if (Below(4) > 0) {
      Ask("POST", href + "/restore", "", by);
    } else {
      Ask("POST", href + "/force-delete", R"({"reason":"r"})", by);
    }
    Look();
  }

  void FinalizeSome() {
    for (const std::string& id : made_) {
      if (!world.contains(id) || IsActiveIn(world, id) || Below(2) == 0) {
        continue;
      }
      for (const char* adapter : {"dns", "infra"}) {
        Ask("PUT", world.at(id).At("/href") + "/statuses",
            absl::StrFormat(R"({"adapter":"%s","observed_generation":%s,"conditions":[)"
                            R"({"type":"Available","status":"False"},{"type":"Applied",)"
                            R"("status":"False"},{"type":"Health","status":"True"},)"
                            R"({"type":"Finalized","status":"True"}]})",
                            adapter, VersionIn(world, id)),
            By(plane::kCarol, ""));
      }
    }
    Look();
  }

  // Notes in `wanted` what each resource was before the script first changed it.
  void LetChangesHappen(bool is_alone) {
    wanted.clear();
    overwritten.clear();
    for (int step = 1; step <= 24; ++step) {
      const bool is_script = is_alone || Below(4) > 0;
      const World before = world;
      Change(is_script ? kScript : plane::kCarol);
      for (const auto& [id, resource] : known) {
        if (VersionIn(before, id) == VersionIn(world, id)) {
          continue;
        }
        if (is_script) {
          wanted.emplace(id, ContentIn(before, id));
        } else if (wanted.contains(id)) {
          overwritten.insert(id);
        }
      }
      if (step % 8 == 0) {
        FinalizeSome();
      }
    }
  }

  void ExpectWholeWorld() {
    std::set<std::string> names;
    for (const auto& [id, resource] : world) {
      if (!IsActiveIn(world, id)) {
        continue;
      }
      EXPECT_TRUE(names
                      .insert(resource.At("/kind") + resource.At("/owner_references/id") +
                              resource.At("/name") + resource.At("/tenancy"))
                      .second);
      for (const char* link :
           {"/owner_references/id", "/references/channel/0/id", "/references/version/0/id"}) {
        if (const std::string other = resource.At(link); other != "<absent>") {
          ASSERT_TRUE(IsActiveIn(world, other)) << id << link;
          EXPECT_EQ(world.at(other).At("/tenancy"), resource.At("/tenancy"));
        }
      }
    }
  }

  World world;
  World known;  // It also has the last state of each removed resource.
  std::map<std::string, std::string> wanted;
  std::set<std::string> overwritten;

 private:
  support::SeededRandom random_;
  std::vector<std::string> made_;
};
ON_STORES(UndoPropertyTest, "Files");

TEST_P(UndoPropertyTest, AllIsAsBeforeExceptAtTheNamedConflicts) {
  Serve();
  const char* const rounds = std::getenv("UNDO_ROUNDS");
  int changes = 0;
  for (int round = 0; round < (rounds == nullptr ? 12 : std::stoi(rounds)); ++round) {
    SCOPED_TRACE(round);
    for (int i = 0; i < (round == 0 ? 40 : 6); ++i) {
      Change(plane::kAlice);
    }
    const bool is_alone = round % 2 == 0;
    const HttpHeaders tenant = round % 3 == 0 ? HttpHeaders{{"X-Org", "one"}} : HttpHeaders();
    const std::string since = NextTx();
    LetChangesHappen(is_alone);
    const World before = world;
    const Answer plan = Undo(since, "?dryRun=All", "", tenant);
    const Answer done = Undo(since, "", "", tenant);
    ASSERT_EQ(done.status, 200) << done.body;
    EXPECT_EQ(done.body, plan.body);
    changes += done.Count("/changes");
    Look();

    std::set<std::string> conflicts;
    for (const api::JsonValue& item : done.json.at("conflicts").as_array()) {
      const Answer conflict{{}, item};
      conflicts.insert(conflict.At("/id"));
      const std::string why = conflict.At("/why");
      EXPECT_TRUE(!is_alone || why.find("force-delete") != std::string::npos) << why;
      EXPECT_TRUE(!why.starts_with(plane::kCarol) || overwritten.contains(conflict.At("/id")));
    }
    for (const auto& [id, resource] : known) {
      const bool is_inside = tenant.empty() || resource.At("/tenancy/org") == "one";
      const bool is_undone = is_inside && wanted.contains(id) && !conflicts.contains(id);
      if (is_undone) {
        EXPECT_EQ(ContentIn(world, id), wanted.at(id)) << id;
      }
      if (!is_undone || overwritten.contains(id)) {
        EXPECT_EQ(VersionIn(world, id), VersionIn(before, id)) << id;
      }
      EXPECT_TRUE(is_inside || done.body.find(id) == std::string::npos) << id;
    }
    ExpectWholeWorld();
    EXPECT_EQ(Undo(since, "", "", tenant).Count("/changes"), 0);
  }
  EXPECT_GT(changes, 20);
  ExpectStoreVerifies();
}

}  // namespace
}  // namespace undo_cases
