#include <unistd.h>

#include "engine/runtime/metrics.h"
#include "engine/store/jobs/job_list.h"
#include "tests/engine/store/fixture.h"
#include "tests/support/exposition.h"

namespace engine::inline libhalo {
namespace {

TEST_F(LibraryTest, AnyProcessSeesAJobsLeaderLagAndError) {
  Book("a", {1, 2, 3});
  std::atomic<bool> is_broken = true;
  const auto react = [&](const Reader&, const Record& event) {
    return is_broken && NumberIn(event) == 2 ? absl::NotFoundError("no price") : absl::OkStatus();
  };
  const auto job = store->SubscribeAsLeader("totals", kAccounts, react).value();
  const auto peer = OpenPeer();
  JobHealth seen;
  const auto await = [&](Store& asked, const std::function<bool()>& condition) {
    return support::WaitFor(
        [&] {
          const std::vector<JobHealth> jobs = asked.Health().jobs;
          seen = jobs.size() == 1 ? jobs.front() : JobHealth();
          return condition();
        },
        support::Soon());
  };
  for (Store* asked : {store.get(), peer.get()}) {
    ASSERT_TRUE(await(
        *asked, [&] { return !seen.last_error.ok() && !seen.leader.empty() && seen.lag == 2U; }));
    EXPECT_EQ(seen.lease, "totals/accounts");
    EXPECT_EQ(seen.is_leading, asked == store.get());
    EXPECT_THAT(seen.leader, testing::EndsWith(":" + std::to_string(getpid())));
    EXPECT_THAT(seen.last_error, StatusIs(StatusCode::kNotFound, HasSubstr("event 2 of accounts")));
    EXPECT_OK(asked->Health().ready);
  }
  const auto metrics = support::Exposition::Parse(peer->Metrics()).value();
  EXPECT_EQ(metrics.Value("halo_job_lag_events", {{"lease", "totals/accounts"}}), 2);
  EXPECT_EQ(metrics.Value("halo_job_failing"), 1);
  EXPECT_EQ(metrics.Value("halo_job_leading"), 0);
  is_broken = false;
  EXPECT_TRUE(await(*peer, [&] { return seen.last_error.ok() && seen.lag == 0U; }));
}

TEST_F(LibraryTest, ALeadersErrorEndsWithItsNextTerm) {
  std::atomic<int> terms = 0;
  const auto job = store->RunAsLeader("job", [&](Term& term) {
    if (++terms == 1) {
      return absl::UnavailableError("one hiccup");
    }
    term.WaitUntilEnded(Deadline::Infinite());
    return absl::OkStatus();
  });
  ASSERT_TRUE(support::WaitFor([&] { return terms == 2; }, support::Soon()));
  EXPECT_OK(store->Health().jobs.at(0).last_error);
  EXPECT_EQ(
      support::SqlValue(url, "select count(*) from halo_kv where position('job-error' in key) > 0")
          .value(),
      "0");
}

TEST_F(LibraryTest, MetricsHaveTheServersNames) {
  Book("a", {1, 2});
  const auto metrics = support::Exposition::Parse(store->Metrics()).value();
  EXPECT_EQ(metrics.Value("halo_commit_batches_total"), 2);
  EXPECT_EQ(metrics.Value("halo_journal_position", {{"stream", "accounts"}}), 2);
  EXPECT_EQ(metrics.Value("halo_ready"), 1);
  EXPECT_EQ(metrics.Value("halo_calls_in_flight"), 0);
}

TEST(MetricsTextTest, LabelsStayText) {
  Samples list;
  list.Gauge("size", "A size.", 1'234'567'890'123, {{"name", "a\"b\\c\nd"}});
  EXPECT_EQ(
      support::Exposition::Parse(MetricsText(list)).value().Value("size", {{"name", "a\"b\\c\nd"}}),
      1'234'567'890'123);
}

}  // namespace
}  // namespace engine::inline libhalo
