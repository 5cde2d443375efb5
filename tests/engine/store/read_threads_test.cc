#include "engine/store/read_threads.h"

#include "engine/store/call.h"
#include "engine/store/queued_call.h"
#include "tests/engine/store/fixture.h"

namespace engine::inline libhalo {
namespace {

class SlowReadTest : public testing::Test {
 protected:
  ~SlowReadTest() override { may_end = true; }

  // Begins reads that last until `may_end`, and waits until all that have a thread run.
  void BeginReports(int count, const ReadOptions& options = {}) {
    const auto report = [this](const Reader& /*state*/) {
      ++running;
      support::WaitFor([this] { return may_end.load(); }, support::Soon(),
                       std::chrono::milliseconds(20));
    };
    for (int i = 0; i < count; ++i) {
      store->ReadAsync(report, options, reports.NewCallback());
    }
    const int threads = std::min<int>(count, ReadThreads::kMaxThreads);
    ASSERT_TRUE(support::WaitFor([&] { return running == threads; }, support::Soon()));
  }
  absl::StatusOr<int> ReadBalance(const ReadOptions& options = {}) {
    const auto read = [this](const Reader& state) {
      has_read = true;
      return state.Get(kAccounts, "a");
    };
    return Await<int>([&](auto done) { store->QueryAsync(read, options, done); });
  }

  std::atomic<int> running = 0;
  std::atomic<bool> may_end = false;
  std::atomic<bool> has_read = false;
  Answers reports;
  std::unique_ptr<Store> store = Store::Open(":memory:", {kAccounts, kNotes}).value();
};

TEST_F(SlowReadTest, ManySlowReadsDelayNoQuickOne) {
  BeginReports(ReadThreads::kMaxThreads - 1);
  ASSERT_OK(store->Write(Deposit));
  EXPECT_EQ(ReadBalance().value(), 1);
  EXPECT_EQ(ReadBalance({.freshness = Freshness::kCached}).value(), 1);
  EXPECT_EQ(reports.Count(StatusCode::kOk), 0);
}

TEST_F(SlowReadTest, WithoutAFreeThreadAReadKeepsItsTimeoutAndOtherCallsGoOn) {
  BeginReports(100);
  EXPECT_OK(Await<WriteResult>([&](auto done) { store->WriteAsync(Deposit, {}, done); }));
  EXPECT_OK(Await<std::string>([&](auto done) { store->IdAsync(done); }));
  EXPECT_OK(
      Await<std::vector<Record>>([&](auto done) { store->NextAsync(kAccounts, {}, {}, done); }));
  EXPECT_THAT(ReadBalance({Freshness::kCached, std::chrono::milliseconds(10)}).status(),
              StatusIs(StatusCode::kDeadlineExceeded, HasSubstr("all threads")));
  const std::stop_source stop;
  Answers cancelled;
  store->ReadAsync([this](const Reader&) { has_read = true; }, {.stop = stop.get_token()},
                   cancelled.NewCallback());
  stop.request_stop();
  ASSERT_TRUE(cancelled.WaitForAll());
  EXPECT_EQ(cancelled.Count(StatusCode::kCancelled), 1);
  EXPECT_EQ(reports.Count(StatusCode::kOk), 0);
  may_end = true;
  ASSERT_TRUE(reports.WaitForAll());
  EXPECT_EQ(reports.Count(StatusCode::kOk), 100);
  store.reset();
  EXPECT_FALSE(has_read);
}

TEST_F(SlowReadTest, StopEndsTheReadsThatWaitAndWaitsForThoseThatHaveBegun) {
  BeginReports(ReadThreads::kMaxThreads + 3);
  Thread ending("ending", [this] {
    EXPECT_TRUE(support::WaitFor([this] { return reports.Count(StatusCode::kCancelled) == 3; },
                                 support::Soon()));
    may_end = true;
  });
  store->Stop();
  EXPECT_EQ(reports.Count(StatusCode::kOk), ReadThreads::kMaxThreads);
}

TEST_F(SlowReadTest, AReadMayStopTheStore) {
  store->ReadAsync([this](const Reader&) { store->Stop(); }, reports.NewCallback());
  ASSERT_TRUE(reports.WaitForAll());
  EXPECT_EQ(reports.Count(StatusCode::kOk), 1);
}

TEST_F(SlowReadTest, CallsThatAReadBeginsHaveTheFenceOfItsCaller) {
  const auto write_later = [this](const Reader& /*state*/) {
    store->IdAsync(
        [this, done = reports.NewCallback()](const auto& /*id*/) { done(store->Write(Deposit)); });
  };
  const Callbacks::FenceScope ended(&StoreInternals::CoreOf(*store).callbacks(),
                                    Fence{"job", "nobody", 1});
  Answers read;
  store->ReadAsync(write_later, read.NewCallback());
  ASSERT_TRUE(read.WaitForAll() && reports.WaitForAll());
  EXPECT_EQ(store->Read(kAccounts, "a").value(), 0);
}

}  // namespace
}  // namespace engine::inline libhalo
