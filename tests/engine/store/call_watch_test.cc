#include "engine/store/call_watch.h"

#include <unistd.h>

#include "engine/call_hook.h"
#include "engine/past.h"
#include "engine/store/call.h"
#include "tests/engine/store/fixture.h"
#include "tests/support/exposition.h"
#include "tests/support/process.h"

namespace engine::inline libhalo {
namespace {

class CallWatchTest : public testing::Test {
 protected:
  // It notes each call as NAME CODE, followed by its actor if it has one.
  CallEnd Note(const CallStart& call) {
    EXPECT_EQ(gettid(), caller);
    ++begun;
    return [this, call](const absl::Status& status) {
      const std::string actor(call.metadata.Get("actor"));
      const MutexLock lock(mutex);
      ended.push_back(std::string(call.name) + " " + absl::StatusCodeToString(status.code()) +
                      (actor.empty() ? "" : " " + actor));
    };
  }
  std::vector<std::string> TakeCalls() {
    const MutexLock lock(mutex);
    EXPECT_EQ(begun.exchange(0), ended.size());
    return std::exchange(ended, {});
  }
  // Returns what the hook has got when the callback of a call begins.
  template <class Start>
  std::vector<std::string> CallsOf(Start start) {
    const auto begin = [&](auto end) {
      start([this, end](const auto& /*result*/) { end(TakeCalls()); });
    };
    return Await<std::vector<std::string>>(begin).value();
  }
  support::Exposition Scrape() const {
    return support::Exposition::Parse(store->Metrics()).value();
  }

  const pid_t caller = gettid();
  std::atomic<std::size_t> begun = 0;
  Mutex mutex;
  std::vector<std::string> ended;
  const PersonKeys keys{4, "keys"};
  const DerivedTable<int> by_amount{
      kAccounts, "by-amount", [](std::string_view amount) { return std::string(amount); },
      [](int count, std::string_view /*amount*/) { return count + 1; }};
  const std::unique_ptr<Store> store =
      Store::Open(":memory:", {kAccounts, kLimits, kNotes, keys, by_amount, Store::MetadataLog()},
                  {.on_call = std::bind_front(&CallWatchTest::Note, this)})
          .value();
};

absl::StatusOr<int> FindNothing(const Reader& /*state*/) {
  return absl::NotFoundError("no such account");
}

Outcome<int> DepositAndCount(const Reader& state) {
  return {*Deposit(state), 1};
}

TEST_F(CallWatchTest, TheHookGetsEachBlockingCallOnce) {
  EXPECT_THAT(TakeCalls(), ElementsAre());
  EXPECT_OK(store->Write(Deposit, {.metadata = {{"actor", "ann"}}}));
  EXPECT_OK(store->Execute(DepositAndCount));
  EXPECT_FALSE(store->Execute(Deposit, {.retry_key = "lacks its request"}).ok());
  EXPECT_OK(store->Read(kAccounts, "a"));
  EXPECT_FALSE(store->Query(FindNothing).ok());
  EXPECT_OK(store->History(kAccounts, "a"));
  EXPECT_OK(store->History(kAccounts, "a", {.descending = true}));
  EXPECT_OK(store->ReadAsOf(kAccounts, "a", Tx{1}));
  EXPECT_OK(PastStore::Open(*store, Tx{1}));
  EXPECT_OK(store->Subscribe(kAccounts).Next());
  EXPECT_OK(store->Purge(kLimits));
  EXPECT_OK(store->Erase(keys, "ann"));
  EXPECT_OK(store->Id());
  EXPECT_OK(store->ConfirmRestore());
  EXPECT_OK(store->DropUniqueIndex(kAccounts, "none"));
  EXPECT_THAT(
      TakeCalls(),
      ElementsAre("Write OK ann", "Write OK", "Write INVALID_ARGUMENT", "Read OK", "Read NOT_FOUND",
                  "History OK", "History OK", "ReadAsOf OK", "OpenPast OK", "Next OK", "Purge OK",
                  "Erase OK", "Id OK", "ConfirmRestore OK", "DropUniqueIndex OK"));
}

TEST_F(CallWatchTest, TheHookGetsEachAsyncCallOnceBeforeItsCallback) {
  const auto job =
      store->SubscribeAsLeader("job", kAccounts, [](auto&, auto&) { return Changes(); }).value();
  const auto expect = [this](const char* call, auto start) {
    EXPECT_THAT(CallsOf(start), ElementsAre(call));
  };
  const WriteOptions by_ann = {.metadata = {{"actor", "ann"}}};
  expect("Write OK ann", [&](auto done) { store->WriteAsync(Deposit, by_ann, done); });
  expect("Write OK ann", [&](auto done) { store->ExecuteAsync(DepositAndCount, by_ann, done); });
  expect("Read NOT_FOUND", [&](auto done) { store->QueryAsync(FindNothing, {}, done); });
  expect("History OK", [&](auto done) { store->HistoryAsync(kAccounts, "a", {}, done); });
  expect("History INVALID_ARGUMENT", [&](auto done) { store->HistoryAsync(kNotes, "", {}, done); });
  expect("ReadAsOf OK", [&](auto done) { store->ReadAsOfAsync(kAccounts, "a", Tx{1}, {}, done); });
  expect("OpenPast OK", [&](auto done) { PastStore::OpenAsync(*store, Tx{1}, {}, done); });
  expect("Next OK", [&](auto done) { store->NextAsync(kAccounts, {}, {}, done); });
  expect("Purge OK", [&](auto done) { store->PurgeAsync(kLimits, {}, done); });
  expect("Erase OK", [&](auto done) { store->EraseAsync(keys, "ann", {}, done); });
  expect("Id OK", [&](auto done) { store->IdAsync(done); });
  expect("JobCheckpoint OK", [&](auto done) { store->JobCheckpointAsync("job", kAccounts, done); });
  expect("SkipEvent FAILED_PRECONDITION",
         [&](auto done) { store->SkipEventAsync("job", kAccounts, Position{9}, done); });
  expect("ResetJob OK", [&](auto done) { store->ResetJobAsync("job", kAccounts, {}, done); });
  expect("RetryParked OK", [&](auto done) { store->RetryParkedAsync("job", {kAccounts}, done); });
  expect("RemoveJob NOT_FOUND", [&](auto done) { store->RemoveJobAsync("no", {kNotes}, done); });
  store->Stop();
  expect("Write CANCELLED ann", [&](auto done) { store->WriteAsync(Deposit, by_ann, done); });
}

TEST_F(CallWatchTest, ACallThatIsBuiltOnOthersCountsOnce) {
  ASSERT_OK(store->RunOutbox("job", kNotes, [](const Record&, Term&) { return absl::OkStatus(); })
                .status());
  EXPECT_OK(store->JobCheckpoint("job", kNotes).status());
  EXPECT_FALSE(store->SkipEvent("job", kNotes, Position{9}).ok());
  EXPECT_OK(store->RetryParked("job", {kNotes}).status());
  EXPECT_OK(store->ResetJob("job", kNotes));
  EXPECT_OK(store->RemoveJob("job", {kNotes}));
  EXPECT_THAT(TakeCalls(), ElementsAre("JobCheckpoint OK", "SkipEvent FAILED_PRECONDITION",
                                       "RetryParked OK", "ResetJob OK", "RemoveJob OK"));
}

TEST(CallHookTest, AHookThatThrowsOrCallsTheStoreBreaksNoCall) {
  support::ExpectErrorLogs();
  std::unique_ptr<Store> store;
  int calls = 0;
  const auto hook = [&](const CallStart& /*call*/) -> CallEnd {
    EXPECT_THAT(store->Write(Deposit).status(), StatusIs(StatusCode::kFailedPrecondition));
    if (++calls == 1) {
      throw std::runtime_error("no tracer");
    }
    if (calls == 2) {
      return nullptr;
    }
    return [](const absl::Status& /*status*/) { throw std::runtime_error("no span"); };
  };
  store = Store::Open(":memory:", {kAccounts}, {.on_call = hook}).value();
  for (int i = 0; i < 3; ++i) {
    EXPECT_OK(store->Write(Deposit));
  }
  EXPECT_OK(Await<WriteResult>([&](auto done) { store->WriteAsync(Deposit, {}, done); }));
  EXPECT_EQ(store->Read(kAccounts, "a").value(), 4);
  EXPECT_EQ(calls, 5);
}

TEST_F(CallWatchTest, MetricsCountCallsCommitsAndRows) {
  EXPECT_EQ(Scrape().Value("halo_call_duration_seconds_count", {{"call", "Read"}}), 0);
  ASSERT_OK(Commit(*store, {kAccounts.Append("a", "1"), kAccounts.Append("a", "2"),
                            kAccounts.Append("b", "3"), kLimits.Put("a", "1"), kNotes.Append("")}));
  ASSERT_OK(Commit(*store, {kLimits.Remove("a")}));
  EXPECT_FALSE(store->Query(FindNothing).ok());
  ASSERT_OK(store->Read([](const Reader&) { SleepFor(std::chrono::milliseconds(3)); }));
  const support::Exposition metrics = Scrape();
  EXPECT_EQ(metrics.Value("halo_calls_total", {{"call", "Write"}}), 2);
  EXPECT_EQ(metrics.Value("halo_calls_total", {{"call", "Read"}, {"code", "OK"}}), 1);
  EXPECT_EQ(metrics.Value("halo_calls_total", {{"call", "Read"}, {"code", "NOT_FOUND"}}), 1);
  EXPECT_EQ(metrics.Value("halo_call_duration_seconds_count", {{"call", "Read"}}), 2);
  EXPECT_GE(metrics.Value("halo_call_duration_seconds_sum", {{"call", "Read"}}), 0.003);
  EXPECT_LT(
      metrics.Value("halo_call_duration_seconds_bucket", {{"call", "Read"}, {"le", "0.0025"}}), 2);
  EXPECT_EQ(metrics.Value("halo_commit_duration_seconds_count"), 2);
  std::map<std::string, double> rows;
  for (const support::MetricSample& sample : metrics.Find("halo_table_rows")->samples) {
    rows[sample.labels.at("table")] = sample.value;
  }
  EXPECT_EQ(rows, (std::map<std::string, double>{
                      {"accounts", 2}, {"by-amount", 3}, {"keys", 0}, {"limits", 0}}));
}

TEST_F(CallWatchTest, PromtoolAcceptsTheMetrics) {
  const auto job =
      store->SubscribeAsLeader("job", kAccounts, [](auto&, auto&) { return Changes(); }).value();
  ASSERT_OK(store->Write(Deposit));
  EXPECT_FALSE(store->History(kNotes, "").ok());
  const auto checked = support::RunProcess(
      {.argv = {"sh", "-c", R"(printf %s "$0" | promtool check metrics)", store->Metrics()}},
      support::Soon());
  EXPECT_EQ(checked.value().exit.code, 0) << checked->out << checked->err;
}

TEST(TimeHistogramTest, ABoundIncludesItsOwnTime) {
  static constexpr double kSeconds[] = {1, 2};
  TimeHistogram<kSeconds> histogram;
  for (const int millis : {0, 1000, 1500, 2500}) {
    histogram.Add(std::chrono::milliseconds(millis));
  }
  EXPECT_THAT(histogram.Read().within, ElementsAre(2, 3, 4));
  EXPECT_THAT(histogram.Read(histogram.Read()).within, ElementsAre(4, 6, 8));
  EXPECT_EQ(histogram.Read().seconds, 5);
}

}  // namespace
}  // namespace engine::inline libhalo
