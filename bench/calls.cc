// Shows what it costs to watch the calls of a store in memory, where no commit hides that.
//
// The watch is all that a write does for the metrics without a hook: it times and counts the call,
// and notes a commit's time. Each round times it and then the other cases, and a ratio is the
// median over the rounds. The program fails if the watch takes 3 % of a write.

#include <latch>

#include <absl/strings/str_format.h>

#include "bench/support/figures.h"
#include "bench/support/or_die.h"
#include "engine/store.h"
#include "engine/store/call_watch.h"

namespace bench {
namespace {

constexpr int kCallRounds = 11;
constexpr int kCallsOfRound = 20'000;
constexpr double kLargestShareOfWrite = 0.03;

const engine::EventTable<int> kCounts(1, "counts",
                                      [](int count, std::string_view) { return count + 1; });

engine::Decision CountOne(const engine::Reader& /*state*/) {
  return engine::Changes{kCounts.Append("a", "")};
}

int ReadCount(const engine::Reader& state) {
  return state.Get(kCounts, "a");
}

// Returns the microseconds for each call. `calls` makes `count` of them, and waits for their end.
double TimeCalls(int count, const std::function<void()>& calls) {
  const engine::Duration began = engine::SystemClock().SinceBoot();
  for (int made = 0; made < kCallsOfRound; made += count) {
    calls();
  }
  const std::chrono::duration<double, std::micro> took = engine::SystemClock().SinceBoot() - began;
  return took.count() / kCallsOfRound;
}

template <class Start>
double TimeAsyncCalls(int in_flight, Start start) {
  return TimeCalls(in_flight, [&] {
    const auto pending = std::make_shared<std::latch>(in_flight);
    for (int i = 0; i < in_flight; ++i) {
      start([pending](const auto& result) {
        OrDie(result.status());
        pending->count_down();
      });
    }
    pending->wait();
  });
}

struct CallCase {
  const char* work;
  std::function<double()> time;
  bool is_write = false;
  std::vector<double> times = {};
  std::vector<double> shares = {};
};

std::vector<CallCase> CasesOf(engine::Store& store) {
  const auto write = [&store](const auto& done) { store.WriteAsync(CountOne, {}, done); };
  const auto query = [&store](const auto& done) { store.QueryAsync(ReadCount, {}, done); };
  const auto cached = [&store] { OrDie(store.Query(ReadCount, engine::Freshness::kCached)); };
  return {
      {"`Write`", [&store] { return TimeCalls(1, [&] { OrDie(store.Write(CountOne)); }); }, true},
      {"`WriteAsync`, 1,000 in flight", [write] { return TimeAsyncCalls(1000, write); }, true},
      {"a cached `Query`", [cached] { return TimeCalls(1, cached); }},
      {"`QueryAsync`", [query] { return TimeAsyncCalls(1, query); }},
      {"`QueryAsync`, 1,000 in flight", [query] { return TimeAsyncCalls(1000, query); }},
  };
}

double TimeWatch() {
  const auto watch = std::make_unique<engine::CallWatch>(nullptr);
  engine::LatencyHistogram commits;
  return TimeCalls(1, [&] {
    watch->Begin("Write").End(absl::OkStatus());
    commits.Add(std::chrono::microseconds(10));
  });
}

int RunCalls() {
  engine::SetLogLevel(engine::Severity::kWarning);
  const auto store = OrDie(engine::Store::Open(":memory:", {kCounts}, {.use_checkpoints = false}));
  std::vector<CallCase> cases = CasesOf(*store);
  for (int round = 0; round < kCallRounds; ++round) {
    for (CallCase& one : cases) {
      const double watch = TimeWatch();
      one.shares.push_back(watch / one.times.emplace_back(one.time()));
    }
  }
  bool is_met = true;
  absl::PrintF("| call | time | the watch's share |\n| --- | --: | --: |\n");
  for (const CallCase& one : cases) {
    absl::PrintF("| %s | %s | %.1f %% |\n", one.work, TimeText(Median(one.times)),
                 100 * Median(one.shares));
    is_met = is_met && (!one.is_write || Median(one.shares) < kLargestShareOfWrite);
  }
  return is_met ? 0 : 1;
}

}  // namespace
}  // namespace bench

int main() {
  return bench::RunCalls();
}
