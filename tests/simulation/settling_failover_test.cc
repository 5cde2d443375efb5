// A failover strikes while the conditions of a kind are computed again.

#include <atomic>

#include <gmock/gmock.h>
#include <pthread.h>

#include "api/dispatch/commit.h"
#include "api/replica/catch_up.h"
#include "api/resources/resource_mutation.h"
#include "api/resources/settling.h"
#include "projections/all.h"
#include "tests/simulation/connection.h"
#include "tests/support/logs.h"
#include "tests/support/poll.h"
#include "tests/support/status_matchers.h"

namespace simulation {
namespace {

api::Kinds ClustersThatNeed(const char* adapter) {
  projections::EntityDescriptor cluster;
  cluster.kind = "Cluster";
  cluster.plural = "clusters";
  cluster.required_adapters = {adapter};
  return {*projections::Registry::Create({cluster})};
}

bool IsSettlingThread() {
  std::array<char, 16> name{};
  pthread_getname_np(pthread_self(), name.data(), name.size());
  return std::string_view(name.data()) == "settling";
}

TEST(SettlingFailoverTest, TheMarkOfALostRecomputationDoesNotStay) {
  constexpr char kId[] = "00000000-0000-7000-8000-000000000001";
  support::ExpectErrorLogs();
  Database database(schemas::Streams(), engine::SystemClock());
  std::atomic<const Node*> standby = nullptr;
  // The thread's first call after its commit writes the mark.
  const auto fail_over_after_commit = [&] {
    const Node* behind = standby;
    if (behind != nullptr && IsSettlingThread() && database.head().tx > behind->tx) {
      database.StartFrom(*standby.exchange(nullptr));
    }
    return true;
  };
  const auto connection = Connect(database, {.send = fail_over_after_commit});
  const auto store = *api::Store::Open(*connection, projections::MainProjections(),
                                       projections::AuditProjections(), {});
  const auto create = [&](const auto& context) -> absl::StatusOr<engine::Proposal> {
    const api::Kinds before = ClustersThatNeed("dns");
    ASSIGN_OR_RETURN(const auto rules, api::RulesOf(before, "", context));
    return JudgeCreate({kId, "Cluster", "one", "", "{}", {}, {}, {}, "carol"}, rules).proposal;
  };
  ASSERT_OK(api::Commit(store->committer(), create, support::Soon()));
  const engine::Tx created = database.head().tx;
  standby = &database.head();

  api::KindCatalog catalog(*store, ClustersThatNeed("mail"));
  api::Reconciliations reconciliations;
  const api::Settling settling(*store, catalog, reconciliations, std::chrono::milliseconds(1));
  ASSERT_TRUE(support::WaitFor([&] { return settling.done(); }, support::Soon()));
  EXPECT_EQ(standby, nullptr);
  EXPECT_EQ(settling.settled(), 2U);
  EXPECT_GT(database.head().tx, created);
}

}  // namespace
}  // namespace simulation
