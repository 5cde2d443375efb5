// A job that takes the place of one with another name.

#include "tests/engine/store/job_fixture.h"

namespace engine::inline libhalo {
namespace {

class RenamedJobTest : public NumbersJobTest {
 protected:
  static Decision Charge(const Reader& /*state*/, const Record& event) {
    return Changes{kAccounts.Append("fees", std::string(event.payload.view()))};
  }
  static std::unique_ptr<Job> Start(Store& on, const std::string& name,
                                    const std::string& former = "") {
    return on.SubscribeAsLeader(name, kNotes, Charge, {.former_name = former}).value();
  }
  int Fees() const { return store->Read(kAccounts, "fees").value(); }
};

TEST_F(RenamedJobTest, ItGoesOnWhereTheFormerStopsAndCanHandBack) {
  AppendNumbers(3);
  auto former = Start(*store, "fees");
  ASSERT_TRUE(AwaitHandled(3, "fees"));
  auto renamed = Start(*store, "charges", "fees");
  ASSERT_TRUE(AwaitHandled(3, "charges"));
  AppendNumbers(1);
  ASSERT_TRUE(AwaitHandled(4, "charges"));
  ASSERT_EQ(Fees(), 7);
  EXPECT_TRUE(support::WaitFor([&] { return absl::IsFailedPrecondition(former->status()); },
                               support::Soon()));
  former.reset();
  EXPECT_TRUE(support::WaitFor([&] { return store->Health().jobs.size() == 1; }, support::Soon()));

  former = Start(*store, "fees", "charges");
  ASSERT_TRUE(support::WaitFor([&] { return absl::IsFailedPrecondition(renamed->status()); },
                               support::Soon()));
  AppendNumbers(1);
  ASSERT_TRUE(AwaitHandled(5, "fees"));
  EXPECT_EQ(Fees(), 8);
}

TEST_F(RenamedJobTest, ARestoreFromBeforeTheRenamingRepeatsNothing) {
  AppendNumbers(3);
  auto job = Start(*store, "fees");
  ASSERT_TRUE(AwaitHandled(3, "fees"));
  job.reset();
  const int tx = std::stoi(support::SqlValue(url, "select max(tx) from halo_journal").value());
  job = Start(*store, "charges", "fees");
  ASSERT_TRUE(AwaitHandled(3, "charges"));
  RestoreTo(tx);
  AppendNumbers(1);
  ASSERT_TRUE(AwaitHandled(4, "charges"));
  EXPECT_EQ(Fees(), 7);
}

TEST_F(RenamedJobTest, AFormerJobThatHasOnlyFailedLeavesAllItsEvents) {
  AppendNumbers(2);
  const auto refuse = [](const Reader&, const Record&) { return absl::UnavailableError("away"); };
  auto job = store->SubscribeAsLeader("fees", kNotes, refuse).value();
  ASSERT_TRUE(support::WaitFor([&] { return !job->status().ok(); }, support::Soon()));
  job = store
            ->SubscribeAsLeader("charges", kNotes, Charge,
                                {.starts_at_end = true, .former_name = "fees"})
            .value();
  ASSERT_TRUE(AwaitHandled(2, "charges"));
  EXPECT_EQ(Fees(), 3);
}

TEST_F(RenamedJobTest, TheFormerPlaceWinsOverTheEnd) {
  AppendNumbers(1);
  auto job = Start(*store, "fees");
  ASSERT_TRUE(AwaitHandled(1, "fees"));
  job.reset();
  AppendNumbers(2);
  job = store
            ->SubscribeAsLeader("charges", kNotes, Charge,
                                {.starts_at_end = true, .former_name = "fees"})
            .value();
  ASSERT_TRUE(AwaitHandled(3, "charges"));
  EXPECT_EQ(Fees(), 4);
}

}  // namespace
}  // namespace engine::inline libhalo
