// Measures Halo against its floors and peers, and prints one table (docs/performance.md).

#include <algorithm>
#include <cstdlib>
#include <iostream>

#include <absl/strings/numbers.h>

#include "bench/support/fleet.h"
#include "bench/targets/comparisons.h"
#include "engine/base/logging.h"

namespace bench {
namespace {

constexpr char kUsage[] = R"(usage: ./dev bench [--check] [--rounds N] [--only TEXT] [--smoke]

  --check      exit with 1 if a median misses its must
  --rounds N   measure each side N times: 7 by default, and at least 5
  --only TEXT  run only the rows whose work contains TEXT
  --smoke      run one short round, which shows that the benchmark works and measures nothing
)";

struct Comparison {
  Target target;
  std::function<std::vector<Round>(const Effort&)> run;
};

template <class... Arguments>
auto With(auto compare, Arguments... arguments) {
  return [=](const Effort& effort) { return compare(effort, arguments...); };
}

std::vector<Comparison> Comparisons() {
  constexpr Measure kRate = Measure::kRate;
  constexpr Measure kTime = Measure::kTime;
  const std::string locked = "one locked transaction a record";
  const std::string nginx = "nginx, the same response";
  const std::string tail = "the bare tail query";
  return {
      {{"durable POST of a cluster, 64 connections", "etcd put over HTTP", kRate, 2, 4},
       ComparePosts},
      {{"commands of 1 writer", locked, kRate, 0.7, 0.9}, With(CompareWriters, 1, 1)},
      {{"commands of 16 writers", locked, kRate, 6, 8}, With(CompareWriters, 16, 1)},
      {{"commands of 64 writers", locked, kRate, 14, 20}, With(CompareWriters, 64, 1)},
      {{"commands of 64 writers over 3 processes", locked, kRate, 5, 10},
       With(CompareWriters, 64, 3)},
      {{"GET at `latest`, 64 connections", nginx, kRate, 0.6, 0.8}, With(CompareGets, "latest")},
      {{"GET at `cached`, 64 connections", nginx, kRate, 0.8, 0.95}, With(CompareGets, "cached")},
      {{"p50 of one reader's catch-up, nothing new", tail, kTime, 1.5, 1.1},
       With(CompareEmptyCatchUps, Server::kQuiet)},
      {{"the same catch-up while other transactions commit", tail, kTime},
       With(CompareEmptyCatchUps, Server::kBusy)},
      {{"catch-up of 10,000 records", "binary COPY of the same rows", kTime, 2, 1.2},
       CompareLongCatchUps},
  };
}

struct Flags {
  Effort effort;
  bool checks = false;
  std::string only;
};

absl::StatusOr<Flags> ParseFlags(const std::vector<std::string>& words) {
  Flags flags;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const bool has_value = i + 1 < words.size();
    if (words[i] == "--check") {
      flags.checks = true;
    } else if (words[i] == "--smoke") {
      flags.effort.is_smoke = true;
    } else if (words[i] == "--only" && has_value) {
      flags.only = words[++i];
    } else if (words[i] == "--rounds" && has_value) {
      if (!absl::SimpleAtoi(words[++i], &flags.effort.rounds) || flags.effort.rounds < 5) {
        return absl::InvalidArgumentError("--rounds needs a number of at least 5");
      }
    } else {
      return absl::InvalidArgumentError("unknown flag, or a flag without its value: " + words[i]);
    }
  }
  if (flags.checks && flags.effort.is_smoke) {
    return absl::InvalidArgumentError("--smoke measures nothing that --check could judge");
  }
  flags.effort.rounds = flags.effort.is_smoke ? 1 : flags.effort.rounds;
  return flags;
}

int Run(const Flags& flags) {
  std::vector<Row> rows;
  for (const auto& [target, run] : Comparisons()) {
    if (target.work.find(flags.only) != std::string::npos) {
      std::cerr << "measuring: " << target.work << "\n";
      rows.push_back({target, run(flags.effort)});
    }
  }
  if (rows.empty()) {
    std::cerr << "error: no row's work contains \"" << flags.only << "\"\n";
    return 2;
  }
  std::cout << "\n" << TableOf(rows) << "\n";
  if (flags.effort.is_smoke) {
    std::cout << "This was a smoke run; its figures mean nothing.";
  } else {
    std::cout << "Figures are medians of " << flags.effort.rounds << " interleaved rounds.";
  }
  std::cout << " Every journal was verified.\n";
  return flags.checks && std::ranges::any_of(rows, MissesMust) ? 1 : 0;
}

}  // namespace

std::vector<Round> Interleave(const Effort& effort, const Side& halo, const Side& baseline) {
  std::vector<Round> rounds;
  for (int i = 0; i < effort.rounds; ++i) {
    const double first = i % 2 == 0 ? halo() : baseline();
    const double second = i % 2 == 0 ? baseline() : halo();
    rounds.push_back(i % 2 == 0 ? Round{first, second} : Round{second, first});
  }
  return rounds;
}

}  // namespace bench

int main(int argc, char** argv) {
  unsetenv(bench::kFleetVariable);  // The servers would refuse it.
  engine::SetLogLevel(engine::Severity::kWarning);
  const std::vector<std::string> words(argv + 1, argv + argc);
  if (!words.empty() && words[0] == bench::kWriterFlag) {
    return bench::WriterMain(words);
  }
  if (words == std::vector<std::string>{"--help"}) {
    std::cout << bench::kUsage;
    return 0;
  }
  const absl::StatusOr<bench::Flags> flags = bench::ParseFlags(words);
  if (!flags.ok()) {
    std::cerr << "error: " << flags.status().message() << "\n\n" << bench::kUsage;
    return 2;
  }
  return bench::Run(*flags);
}
