// Watches with `kind` and `search`.

#include <algorithm>

#include "tests/control_plane/watch/fixture.h"
#include "tests/support/seeded_random.h"

namespace plane::watching {
namespace {

constexpr char kBothStreams[] = "streams=resources,statuses&";

std::string SearchFor(const std::string& search) {
  return "search=" + api::PercentEncode(search);
}

std::string FromCursor(const std::string& cursor) {
  return "&cursor=" + api::PercentEncode(cursor);
}

// Returns `resources:patch left`, or `statuses+resource` for conditions that bring the resource.
std::string Gist(const Event& event) {
  const bool is_status = event.At("/stream") == "statuses";
  const bool has_resource = event.At("/resource") != "<absent>";
  return event.At("/stream") +
         (is_status ? (has_resource ? "+resource" : "") : ":" + event.At("/action")) +
         (event.At("/left") == "true" ? " left" : "");
}

class WatchFilterTest : public WatchPlane {
 protected:
  void Reconcile(const std::string& pool, const std::string& generation) {
    Report(pool, "validation", generation);
    Report(pool, "hypershift", generation);
  }

  void ServeTenants() {
    flags["config"] = Write("halo.yaml", R"(server:
  jwt: {enabled: false}
  tenant:
    enabled: true
    system_header: X-System
    dimensions: [{header: X-Org, key: org, required: true}]
)");
  }

  void ActAs(const std::string& org) {
    caller = support::HaloServer::Admin();
    caller.emplace_back("X-Org", org);
  }
};
ON_STORES(WatchFilterTest, "Files");

TEST_P(WatchFilterTest, RefusesWhatAListWouldAndOtherStreams) {
  Start();
  const auto said = [&](const std::string& query) {
    return a().Get("/api/v1/watch?" + query).Said();
  };
  EXPECT_THAT(said("kind=Clutser"),
              HasSubstr("400 there is no kind 'Clutser'; the kinds are: Cluster NodePool"));
  for (const std::string& search : {std::string("name ="), std::string("colour = 'red'"),
                                    "name = '" + std::string(4096, 'x') + "'"}) {
    EXPECT_EQ(
        said(SearchFor(search)),
        "400 " + Send("GET", "/api/hyperfleet/v1/clusters?" + SearchFor(search)).At("/detail"));
  }
  for (const std::string streams : {"statuses", "killswitch", "resources,devices"}) {
    EXPECT_THAT(said("kind=Cluster&streams=" + streams), HasSubstr("400 kind and search need"));
  }
  EXPECT_THAT(said("kind=Cluster&kind=Channel"), HasSubstr("more than once"));
  const Events blank(a(), "streams=killswitch&kind=&search=");
  EXPECT_EQ(blank.head.status, 200);
}

TEST_P(WatchFilterTest, AResourceEntersAndLeavesByItsConditions) {
  Start();
  Events events(a(), "kind=nodepools&" + SearchFor("status.conditions.Reconciled = 'True'"));
  const std::string pool = Create("NodePool", "pool", R"("spec":{})", Create("Cluster", "one"));
  Reconcile(pool, "1");
  const Event entered = events.Next();
  EXPECT_EQ(Gist(entered), "statuses+resource");
  EXPECT_EQ(entered.At("/resource/name"), "pool");
  EXPECT_EQ(entered.At("/key"), entered.At("/resource/id"));
  Send("PATCH", pool, R"({"spec":{"size":2}})");
  EXPECT_EQ(Gist(events.Next()), "resources:patch left");
  Reconcile(pool, "2");
  EXPECT_EQ(events.Next().At("/generation"), "2");
  Report(pool, "validation", "2", "False");
  EXPECT_EQ(Gist(events.Next()), "statuses+resource left");
}

// The previous release gives such ids too, because it ignores the search.
TEST_P(WatchFilterTest, ASearchOnConditionsGoesOnFromTheIdOfAnUnfilteredWatch) {
  Start();
  Events plain(a(), "streams=resources");
  const std::string cluster = Create("Cluster", "one");
  Reconcile(Create("NodePool", "early", R"("spec":{})", cluster), "1");
  Reconcile(Create("NodePool", "late", R"("spec":{})", cluster), "1");
  plain.Until("early");
  const std::string id = plain.Next().id;
  const Event entered =
      Events(a(), SearchFor("status.conditions.Reconciled = 'True'") + FromCursor(id)).Next();
  EXPECT_EQ(entered.At("/resource/name"), "late");
  Create("Channel", "next");
  EXPECT_EQ(Events(a(), "streams=resources" + FromCursor(entered.id)).Next().At("/resource/name"),
            "next");
}

TEST_P(WatchFilterTest, ATenantSeesOnlyItsOwnResourcesComeAndLeave) {
  ServeTenants();
  Start();
  const std::string query = kBothStreams + SearchFor("labels.team = 'a'");
  Events live(a(), query, "X-Org: acme\r\n");
  std::string own;
  for (const char* org : {"other", "acme"}) {
    ActAs(org);
    own = Create("Cluster", "one", R"("spec":{},"labels":{"team":"a"})");
    Send("PATCH", own, R"({"labels":{"team":"b"}})");
    Send("PATCH", own, R"({"labels":{"team":"a"}})");
    ForceDelete(own);
  }
  Create("Channel", "the-end", R"("spec":{},"labels":{"team":"a"})");
  const auto check = [&own](const std::vector<Event>& events) {
    std::string gists;
    for (const Event& event : events) {
      EXPECT_TRUE(own.ends_with(event.At("/key"))) << event.body;
      gists += Gist(event) + ",";
    }
    EXPECT_EQ(gists,
              "resources:create,statuses,resources:patch left,statuses left,resources:patch,"
              "statuses,resources:delete,statuses,resources:remove left,statuses left,");
  };
  check(live.Until("the-end"));
  Start();
  check(Events(a(), query + FromCursor(live.head.Header("X-Halo-Cursor")), "X-Org: acme\r\n")
            .Until("the-end"));
}

TEST_P(WatchFilterTest, WithoutTheEarlierStateItSendsAnEventButNotToATenant) {
  ServeTenants();
  StartInThePast();
  ActAs("other");
  const std::string cluster = Create("Cluster", "one");
  Send("DELETE", cluster);
  Events plain(a(), kBothStreams, "X-Org: other\r\n");
  ForceDelete(cluster);
  Create("Channel", "last");
  const Event removal = plain.Next();
  ASSERT_EQ(Gist(removal), "resources:remove");
  Compact("resources");
  const std::string query = kBothStreams + ("kind=Channel" + FromCursor(removal.id));
  EXPECT_EQ(Gist(Events(a(), query, "X-System: true\r\n").Next()), "statuses left");
  EXPECT_THAT(Events(a(), query, "X-Org: acme\r\n").Next().At("/reason"), HasSubstr("is gone"));
}

// A copy maps each id to the resource without its status, and the id with a `+` to its conditions.
using Copy = std::map<std::string, std::string>;

std::string ConditionsText(const api::JsonValue& conditions) {
  std::string text;
  for (const api::JsonValue& condition : conditions.as_array()) {
    std::string status = api::CanonicalJson(condition.at("status"));
    status[1] = static_cast<char>(std::tolower(status[1]));
    text += api::CanonicalJson(condition.at("type")) + status +
            api::CanonicalJson(condition.at("observed_generation"));
  }
  return text;
}

struct Subject {
  std::string kind;
  std::string search;
  bool has_statuses = false;
  std::map<std::uint64_t, Copy> lists = {};  // By transaction.
  std::map<std::uint64_t, std::string> cursors = {};

  std::string Filter() const {
    return "kind=" + kind + "&" + SearchFor(search.empty() ? "" : search + " or name = 'the-end'");
  }
  std::string Query() const { return (has_statuses ? kBothStreams : "") + Filter(); }
};

std::uint64_t TxOf(const Event& event) {
  return std::stoull(event.At("/tx"));
}

void ApplyEvent(const Subject& subject, const Event& event, Copy& copy) {
  const std::string key = event.At("/key");
  if (event.At("/left") == "true") {
    copy.erase(key);
    copy.erase(key + "+");
    return;
  }
  if (event.At("/resource") != "<absent>") {
    copy[key] = event.At("/resource");
  }
  if (subject.has_statuses && event.At("/stream") == "statuses" &&
      key.find('/') == std::string::npos) {
    copy[key + "+"] = ConditionsText(event.json.at_pointer("/record/conditions"));
  }
}

// The copy must equal every list, and no event may be about a resource that neither list has.
void CompareWithLists(const Subject& subject, const std::vector<Event>& events) {
  Copy copy;
  auto event = events.begin();
  for (const auto& [tx, list] : subject.lists) {
    const Copy before = copy;
    for (; event != events.end() && TxOf(*event) <= tx; ++event) {
      const std::string id = event->At("/key").substr(0, event->At("/key").find('/'));
      ASSERT_TRUE(before.contains(id) || list.contains(id)) << event->body;
      ASSERT_EQ(event->At("/left") == "true", !list.contains(id)) << event->body;
      ApplyEvent(subject, *event, copy);
    }
    ASSERT_EQ(copy, list) << "after transaction " << tx;
  }
}

class WatchCopyTest : public WatchPlane {
 protected:
  void TakeLists() {
    for (Subject& subject : subjects) {
      const Answer list = Send("GET", "/api/hyperfleet/v1/resources?size=100&" + subject.Filter());
      const std::uint64_t tx = std::stoull(list.Header("x-halo-tx"));
      subject.cursors[tx] = list.Header("x-halo-cursor");
      Copy& copy = subject.lists[tx];
      for (api::JsonValue item : list.json.at("items").as_array()) {
        const std::string id(api::ViewOf(item.at("id")));
        const std::string conditions = ConditionsText(item.at_pointer("/status/conditions"));
        if (subject.has_statuses && !conditions.empty()) {
          copy[id + "+"] = conditions;
        }
        item.as_object().erase("status");
        copy[id] = api::CanonicalJson(item);
      }
    }
  }

  std::string RandomState() {
    return R"("spec":{"size":)" + std::to_string(random.Below(3)) + R"(},"labels":{"team":")" +
           (random.Below(2) == 0 ? "a" : "b") + "\"}";
  }

  void ReportRandomly(const Answer& resource) {
    for (const char* adapter : {"validation", "hypershift", "dns", "pullsecret"}) {
      Report(resource.At("/href"), adapter, resource.At("/generation"),
             random.Below(8) == 0 ? "False" : "True");
      TakeLists();
    }
  }

  void ChangeSomething(int step) {
    const Answer all = Send("GET", "/api/hyperfleet/v1/resources?size=100");
    const auto count = static_cast<std::uint64_t>(all.Count("/items"));
    const std::string name = "name-" + std::to_string(step);
    const std::uint64_t choice = random.Below(12);
    Answer one;
    one.json = count == 0 ? api::JsonValue() : all.json.at("items").at(random.Below(count));
    if (count < 2 || choice == 0) {
      Create(random.Below(4) == 0 ? "Channel" : "Cluster", name, RandomState());
    } else if (choice < 4 && one.At("/kind") == "Cluster" &&
               one.At("/deleted_time") == "<absent>") {
      Create("NodePool", name, RandomState(), one.At("/href"));
    } else if (choice < 6) {
      Send("PATCH", one.At("/href"), "{" + RandomState() + "}");
    } else if (choice < 10 && one.At("/kind") != "Channel") {
      ReportRandomly(one);
    } else if (one.At("/deleted_time") == "<absent>") {
      Send("DELETE", one.At("/href"));
    } else {
      ForceDelete(one.At("/href"));
    }
    TakeLists();
  }

  static std::vector<std::string> TextsOf(std::vector<Event>::const_iterator first,
                                          std::vector<Event>::const_iterator last) {
    std::vector<std::string> texts;
    for (; first != last; ++first) {
      texts.push_back(first->body);
    }
    return texts;
  }

  // Watches from the start, from a random list and from a random event must repeat `events`.
  void CompareResumed(const Subject& subject, const std::vector<Event>& events) {
    const auto expect_rest = [&](const std::string& cursor, auto first) {
      const auto rest = Events(b(), subject.Query() + FromCursor(cursor)).Until("the-end");
      EXPECT_EQ(TextsOf(rest.begin(), rest.end()), TextsOf(first, events.end()));
    };
    const auto list =
        std::next(subject.cursors.begin(), static_cast<int>(random.Below(subject.cursors.size())));
    expect_rest(list->second, std::ranges::upper_bound(events, list->first, {}, TxOf));
    for (int i = 0; i < 3 && !events.empty(); ++i) {
      const auto event = events.begin() + static_cast<int>(random.Below(events.size()));
      expect_rest(event->id, event + 1);
    }
    expect_rest(subject.cursors.begin()->second, events.begin());
  }

  support::SeededRandom random;
  // A patch raises the generation and resets Reconciled at once, which the fifth must not split.
  std::vector<Subject> subjects = {
      {"NodePool", "", true},
      {"", "labels.team = 'a'", false},
      {"", "spec.size > 0 and deleted_time is null", true},
      {"Cluster", "status.conditions.Reconciled = 'True'", false},
      {"", "generation > 1 and status.conditions.Reconciled = 'True'", true},
      {"", "labels.team = 'a' and status.conditions.Reconciled = 'False'", false},
      {"NodePool", "spec.size = 0 or status.conditions.ValidationSuccessful = 'True'", true}};
};
ON_BOTH_STORES(WatchCopyTest);

TEST_P(WatchCopyTest, ACopyEqualsTheListAfterEveryTransaction) {
  StartTwo();
  TakeLists();
  std::vector<Events> watches;
  watches.reserve(subjects.size());
  for (const Subject& subject : subjects) {
    watches.emplace_back(a(), subject.Query() + FromCursor(subject.cursors.begin()->second));
  }
  for (int step = 0; step < 70; ++step) {
    ChangeSomething(step);
  }
  Create("NodePool", "the-end", R"("spec":{})", Create("Cluster", "the-end"));
  std::vector<std::vector<Event>> seen;
  for (std::size_t i = 0; i < subjects.size(); ++i) {
    SCOPED_TRACE(subjects[i].Query());
    seen.push_back(watches[i].Until("the-end"));
    CompareWithLists(subjects[i], seen[i]);
    CompareResumed(subjects[i], seen[i]);
  }
  Start();  // A new server has no records in memory, so every watch is far behind.
  for (std::size_t i = 0; i < subjects.size(); ++i) {
    SCOPED_TRACE(subjects[i].Query());
    CompareResumed(subjects[i], seen[i]);
  }
}

}  // namespace
}  // namespace plane::watching
