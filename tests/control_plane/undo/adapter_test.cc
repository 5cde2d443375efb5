// HyperFleet's Sentinel and adapters know nothing of a restore. These stand-ins do what theirs do.

#include <set>

#include <absl/strings/str_format.h>

#include "tests/control_plane/undo/fixture.h"

namespace undo_cases {
namespace {

class UndoAdapterTest : public UndoTest {
 protected:
  // The Sentinel announces what is not reconciled. Returns how many such resources there are.
  int Pulse(const std::set<std::string>& running = {"dns", "infra"}) {
    int announced = 0;
    for (const std::string plural : {"pools", "clusters"}) {
      const Answer list = Send("GET", plural + "?search=status.conditions.Reconciled%3D'False'", "",
                               By(plane::kCarol, ""));
      for (int i = 0; i < list.Count("/items"); ++i, ++announced) {
        for (const std::string& adapter : running) {
          if (plural == "clusters" || adapter == "infra") {
            Reconcile(adapter, list.At(absl::StrFormat("/items/%d/href", i)));
          }
        }
      }
    }
    return announced;
  }

  // An adapter reads the resource, and tears down or applies depending on `deleted_time` alone.
  void Reconcile(const std::string& adapter, const std::string& href) {
    const Answer resource = Send("GET", href, "", By(plane::kCarol, ""));
    if (resource.status != 200) {
      return;
    }
    const std::string object = adapter + "/" + resource.At("/name");
    const bool is_deleting = resource.At("/deleted_time") != "<absent>";
    if (is_deleting) {
      built.erase(object);
    } else {
      built.insert(object);
    }
    Report(adapter, href, resource.At("/generation"), is_deleting);
  }

  void Report(const std::string& adapter, const std::string& href, const std::string& generation,
              bool is_finalized) {
    const char* is_there = is_finalized ? "False" : "True";
    const std::string body =
        absl::StrFormat(R"({"adapter":"%s","observed_generation":%s,"conditions":[)"
                        R"({"type":"Health","status":"True"},)"
                        R"({"type":"Applied","status":"%s"},{"type":"Available","status":"%s"},)"
                        R"({"type":"Finalized","status":"%s"}]})",
                        adapter, generation, is_there, is_there, is_finalized ? "True" : "False");
    EXPECT_LT(Send("PUT", href + "/statuses", body, By(plane::kCarol, "")).status, 300);
  }

  void ExpectConvergence() {
    EXPECT_EQ(Pulse(), 2);
    EXPECT_EQ(Pulse(), 0);
    EXPECT_THAT(built, testing::ElementsAre("dns/prod", "infra/prod", "infra/workers"));
  }

  std::set<std::string> built;
};
ON_STORES(UndoAdapterTest, "Files");

TEST_P(UndoAdapterTest, ARestoredResourceConvergesAgain) {
  Serve();
  const Answer cluster = Make("Cluster", "prod");
  const Answer pool = Make("Pool", "workers", &cluster);
  ExpectConvergence();

  // One adapter has torn its part down, and the other one's report about that is still on its way.
  Delete(cluster);
  Pulse({"dns"});
  EXPECT_FALSE(built.contains("dns/prod"));
  ASSERT_EQ(Restore(cluster).status, 200);
  Report("infra", pool.At("/href"), "2", /*is_finalized=*/true);
  Report("infra", cluster.At("/href"), "2", /*is_finalized=*/true);
  ExpectConvergence();

  // The pool is removed, while the cluster still waits.
  Delete(cluster);
  Pulse({"infra"});
  EXPECT_EQ(Show(pool).status, 404);
  ASSERT_EQ(Restore(cluster).status, 200);
  ExpectConvergence();

  Delete(cluster);
  Pulse();
  EXPECT_EQ(Show(cluster).status, 404);
  EXPECT_THAT(built, testing::IsEmpty());
  EXPECT_EQ(Restore(cluster).At("/generation"), "7");
  EXPECT_EQ(Show(cluster, "/statuses").At("/total"), "0");
  // A late report about the first life counts for nothing.
  Report("infra", pool.At("/href"), "1", /*is_finalized=*/false);
  ExpectConvergence();
}

}  // namespace
}  // namespace undo_cases
