// What an operator's writes do when a running job gets in between. tests/manual/library_tools tries
// the commands themselves.

#include "engine/store/operator_store.h"

#include "engine/postgres/admin/inspect.h"
#include "tests/engine/store/job_fixture.h"

namespace engine::inline libhalo {
namespace {

class OperatorStoreTest : public NumbersJobTest {
 protected:
  std::shared_ptr<Engine> OpenForOperator() const {
    const Catalogue stored = postgres::ReadCatalogue(WithUrl()).value();
    return postgres::Open(CatalogueForOperator(stored).value(), WithUrl()).value();
  }

  std::unique_ptr<Job> StartCounting(const std::string& name, const JobOptions& given = {}) const {
    const auto count = [](const Reader& state, const Record& /*event*/) { return Deposit(state); };
    return store->SubscribeAsLeader(name, kNotes, count, given).value();
  }
};

TEST_F(OperatorStoreTest, ASkipIsRefusedIfTheJobHasMovedSinceItWasListed) {
  AppendNumbers(1);
  auto job = StartCounting("hook");
  ASSERT_TRUE(AwaitHandled(1));
  job.reset();
  AppendNumbers(2);
  const std::shared_ptr<Engine> backend = OpenForOperator();
  ASSERT_OK_AND_ASSIGN(const StoredJob listed, FindJob(*backend, "hook"));
  job = StartCounting("hook");
  ASSERT_TRUE(AwaitHandled(3));

  ASSERT_OK_AND_ASSIGN(auto commands, OperatorStore::Open(backend));
  EXPECT_THAT(commands.SkipEvent(listed, listed.places.at(0), Position{2}).status(),
              StatusIs(StatusCode::kFailedPrecondition, HasSubstr("the events up to 3")));
  EXPECT_EQ(store->Read(kAccounts, "a").value(), 3);
}

TEST_F(OperatorStoreTest, AnOutboxSendsNoEventThatFollowsItsPause) {
  std::atomic<int> sent = 0;
  const auto send = [&sent](const Record& /*event*/, Term& /*term*/) {
    ++sent;
    return absl::OkStatus();
  };
  ASSERT_OK_AND_ASSIGN(const auto job, store->RunOutbox("hook", kNotes, send));
  AppendNumbers(1);
  ASSERT_TRUE(AwaitHandled(1));

  const std::shared_ptr<Engine> backend = OpenForOperator();
  ASSERT_OK_AND_ASSIGN(auto commands, OperatorStore::Open(backend));
  ASSERT_TRUE(commands.SetPaused(FindJob(*backend, "hook").value(), true).value());
  AppendNumbers(1);
  ASSERT_TRUE(support::WaitFor([&] { return !job->is_leading(); }, support::Soon()));
  EXPECT_EQ(sent, 1);
  EXPECT_THAT(store->Metrics(), HasSubstr(R"(halo_job_paused{lease="hook/notes"} 1)"));
}

TEST_F(OperatorStoreTest, ARemovedJobLeavesNoPlaceToItsFormerName) {
  AppendNumbers(1);
  auto job = StartCounting("old");
  ASSERT_TRUE(AwaitHandled(1, "old"));
  job = nullptr;
  job = StartCounting("hook", {.former_name = "old"});
  ASSERT_TRUE(AwaitHandled(1));
  job = nullptr;
  ASSERT_OK(store->RemoveJob("hook", {kNotes}));
  EXPECT_THAT(ListJobs(*OpenForOperator()).value(), testing::IsEmpty());

  job = StartCounting("old");
  ASSERT_TRUE(support::WaitFor([&] { return !job->status().ok(); }, support::Soon()));
  EXPECT_THAT(job->status(),
              StatusIs(StatusCode::kFailedPrecondition, HasSubstr("reset this job")));
}

}  // namespace
}  // namespace engine::inline libhalo
