// usage: on_disk_worker STORE CACHE STEP...
//
// Opens the ledger in a process of its own, takes the steps, and prints a name and a figure on each
// line. With an empty CACHE the table is in memory. The steps are:
//
//   derived       declare the derived table too
//   read KEYS     time look-ups, scans and counts among so many transfers
//   write FIRST   count the writes of 64 threads, each of a new transfer from FIRST on
//   die           end without closing the store

#include <algorithm>
#include <cstdlib>
#include <random>

#include "bench/on_disk/transfers.h"
#include "bench/on_disk/usage.h"
#include "bench/support/figures.h"
#include "bench/support/or_die.h"
#include "engine/base/thread.h"
#include "engine/on_disk.h"

namespace bench {
namespace {

constexpr int kWritingThreads = 64;
constexpr engine::Duration kWritingTime = std::chrono::seconds(2);

void Require(bool is_right) {
  OrDie(is_right ? absl::OkStatus() : absl::InternalError("an answer is wrong"));
}

// Each question has a cached Read of its own, and gets the key of a random transfer from `first`
// on.
void TimeQuestions(engine::Store& store, std::string_view name, std::uint64_t first,
                   std::uint64_t keys,
                   const std::function<bool(const engine::Reader&, const std::string&)>& is_right) {
  std::mt19937_64 random(engine::SystemRandom().NextU64());
  std::vector<double> micros(5000);
  for (double& time : micros) {
    const std::string key = KeyOfTransfer(first + random() % keys);
    const double start = MicrosNow();
    Require(OrDie(store.Query([&](const engine::Reader& state) { return is_right(state, key); },
                              engine::Freshness::kCached)));
    time = MicrosNow() - start;
  }
  PrintFigure(name, Median(micros));
}

void TimeReads(engine::Store& store, const Transfers& ledger, std::uint64_t keys) {
  using engine::Reader;
  TimeQuestions(store, "old", 0, keys, [&](const Reader& state, const std::string& key) {
    const Transfer* found = state.Find(ledger.table, key);
    return found != nullptr && found->steps == kEventsOfTransfer;
  });
  TimeQuestions(store, "missing", UINT64_MAX / 2, keys,
                [&](const Reader& state, const std::string& key) {
                  return state.Find(ledger.table, key) == nullptr;
                });
  TimeQuestions(store, "scan", 0, keys, [&](const Reader& state, const std::string& key) {
    std::uint64_t steps = 0;
    state.Scan(ledger.table, {.from = key, .limit = 50},
               [&](std::string_view /*key*/, const Transfer& found) { steps += found.steps; });
    return steps >= kEventsOfTransfer;
  });
  TimeQuestions(store, "count", 0, keys, [&](const Reader& state, const std::string& key) {
    return state.CountPrefix(ledger.table, key.substr(0, 2)) > 0;
  });
}

void TimeWrites(engine::Store& store, const Transfers& ledger, std::uint64_t first) {
  std::atomic<std::uint64_t> next = first;
  const double start = MicrosNow();
  const engine::Deadline end = engine::Deadline::After(kWritingTime);
  const auto write_until_end = [&] {
    while (!end.HasPassed()) {
      const std::uint64_t number = next++;
      const engine::Change change =
          ledger.table.Append(KeyOfTransfer(number), EventOfTransfer(number, true));
      OrDie(store.Write([&](const engine::Reader&) { return engine::Changes{change}; }).status());
    }
  };
  std::vector<engine::Thread> threads(kWritingThreads);
  std::ranges::generate(threads, [&] { return engine::Thread("writer", write_until_end); });
  threads.clear();
  PrintFigure("writes", static_cast<double>(next - first) / (MicrosNow() - start) * 1e6);
}

int TakeDiskSteps(const std::vector<std::string>& words) {
  engine::SetLogLevel(engine::Severity::kWarning);
  const Transfers ledger;
  std::vector<engine::Stream> streams = {ledger.table, ledger.by_reference, ledger.by_payee};
  if (std::ranges::count(words, "derived") > 0) {
    streams.push_back(ledger.opened);
  }
  const std::string& cache = words.at(1);
  const double start = MicrosNow();
  const auto store = OrDie(
      engine::Store::Open(words[0], streams,
                          {.snapshot_dir = cache,
                           .on_disk = cache.empty() ? nullptr : engine::OnDisk({ledger.table})}));
  PrintFigure("open", MicrosNow() - start);
  PrintUsageOfProcess();
  for (std::size_t i = 2; i < words.size(); ++i) {
    if (words[i] == "read") {
      TimeReads(*store, ledger, std::stoull(words.at(i + 1)));
    } else if (words[i] == "write") {
      TimeWrites(*store, ledger, std::stoull(words.at(i + 1)));
    } else if (words[i] == "die") {
      std::_Exit(0);
    }
  }
  return 0;
}

}  // namespace
}  // namespace bench

int main(int argc, char** argv) {
  return bench::TakeDiskSteps({argv + 1, argv + argc});
}
