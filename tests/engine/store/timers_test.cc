#include "engine/store/timers.h"

#include "engine/memory/memory.h"
#include "engine/store/own_streams.h"
#include "engine/store/write.h"
#include "engine/tables/unique_indexes.h"
#include "tests/engine/store/fixture.h"

namespace engine::inline libhalo {
namespace {

TEST(TimersTest, AConditionRunsOnceForAllItsTasksAndEachTaskRunsOnce) {
  Timers timers;
  int checks = 0;
  bool holds = false;
  const Timers::Condition shared{{&holds}, [&] { return ++checks, holds; }};
  const Timers::Condition other{{&holds, 1}, [&] { return holds; }};
  std::atomic<int> runs = 0;
  std::vector<Timers::Key> keys;
  for (int i = 0; i < 100; ++i) {
    timers.Add(keys.emplace_back(timers.NewKey(Deadline::Infinite())), [&] { ++runs; },
               {shared, other});
  }
  timers.Cancel(keys.front());
  checks = 0;
  timers.CheckConditions();
  EXPECT_EQ(checks, 1);
  EXPECT_EQ(runs, 0);
  holds = true;
  timers.CheckConditions();
  EXPECT_FALSE(timers.has_conditions());
  EXPECT_TRUE(support::WaitFor([&] { return runs == 99; }, support::Soon()));
  timers.Stop({});
  timers.Join();
  EXPECT_EQ(runs, 99);
}

TEST(TimersTest, AWriteChecksAsFewConditionsBesideAThousandWaitersAsBesideOne) {
  const Declarations declared =
      Declarations::Make({kAccounts, kNotes}, {}, {CheckpointTable(), UniqueIndexTable()}).value();
  Catalogue catalogue = declared.catalogue();
  catalogue.push_back(Store::AuditLog().definition().spec);
  catalogue.push_back({kOwnLineageStream, "halo-lineage"});
  std::ranges::sort(catalogue, {}, &StreamSpec::id);
  const std::shared_ptr<Engine> backend = memory::Open(catalogue);
  std::atomic<int> woken = 0;
  StoreCore core(backend, declared, {});
  ASSERT_OK(core.Start(core.MakeSetup()));
  const auto wait = [&] {
    core.AfterChange({kNotes}, *core.runtime().main().Last(), Deadline::Infinite(),
                     [&] { ++woken; });
  };
  const auto write = [&](const Changes& changes) {
    const auto body = [&](ViewReader& state) { return state.Decide([&] { return changes; }); };
    return CommitWrite(core, body, {});
  };
  wait();
  const std::size_t beside_one = core.timers().conditions();
  for (int i = 1; i < 1000; ++i) {
    wait();
  }
  ASSERT_OK(write({kAccounts.Append("a", "1")}));
  EXPECT_EQ(core.timers().conditions(), beside_one);
  EXPECT_EQ(woken, 0);
  ASSERT_OK(write({kNotes.Append("")}));
  EXPECT_TRUE(support::WaitFor([&] { return woken == 1000; }, support::Soon()));
}

}  // namespace
}  // namespace engine::inline libhalo
