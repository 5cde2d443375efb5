// Measures Halo against its floors and peers, and prints two tables (docs/performance.md).

#include <algorithm>
#include <cstdlib>
#include <iostream>
#include <utility>

#include <absl/strings/numbers.h>
#include <absl/strings/str_format.h>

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
  return [compare = std::move(compare), arguments...](const Effort& effort) {
    return compare(effort, arguments...);
  };
}

constexpr Measure kRate = Measure::kRate;
constexpr Measure kTime = Measure::kTime;
constexpr char kTail[] = "the bare tail query";

std::vector<Comparison> OnOneMachine() {
  const std::string locked = "one locked transaction a record";
  const std::string nginx = "nginx, the same response";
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
      {{"p50 of one reader's catch-up, nothing new", kTail, kTime, 1.5, 1.1},
       With(CompareEmptyCatchUps, Server::kQuiet)},
      {{"the same catch-up while other transactions commit", kTail, kTime},
       With(CompareEmptyCatchUps, Server::kBusy)},
      {{"catch-up of 10,000 records", "binary COPY of the same rows", kTime, 2, 1.2},
       CompareLongCatchUps},
  };
}

std::vector<Comparison> AcrossZones() {
  const std::string pooled = " behind the pooler, 1 ms";
  const std::string readers = "63 readers on 3 replicas" + pooled;
  const std::string writers = "63 writers with keys on 3 replicas" + pooled;
  const std::string select = "`select 1` by the same way";
  const std::string hyperfleet = "HyperFleet's own tables";
  const auto catch_up = [compare = CompareShortCatchUps()](std::size_t backlog, Route route,
                                                           double must, double aim) {
    const std::string work =
        absl::StrFormat("p50 of a catch-up of %d record%s%s", backlog, backlog == 1 ? "" : "s",
                        route.is_pooled ? " behind the pooler" : ", direct");
    return Comparison{{work, kTail, kTime, must, aim}, With(compare, route, backlog)};
  };
  constexpr Route kStraight;
  constexpr Route kPooled = {.is_pooled = true};
  return {
      {{"p50 of a lone GET at `latest`" + pooled, select, kTime, 1.3, 1.1}, CompareLoneGets},
      {{readers, "the same, direct", kRate, 0.8, 0.95}, CompareReadersWithDirect},
      {{writers, "direct, without keys", kRate, 0.85, 1}, CompareWritersWithDirect},
      {{writers, "three etcd members", kRate, 1, 2}, CompareWritersWithEtcd},
      {{writers, hyperfleet, kRate}, CompareWritersWithHyperFleet},
      {{readers, hyperfleet, kRate}, CompareReadersWithHyperFleet},
      {{"p50 of a lone POST with a key" + pooled, select, kTime}, CompareLonePosts},
      catch_up(0, kStraight, 1.5, 1.1),
      catch_up(1, kStraight, 2.5, 1.5),
      catch_up(100, kStraight, 3, 1.5),
      catch_up(0, kPooled, 2, 1.2),
      catch_up(1, kPooled, 2.5, 1.5),
      catch_up(100, kPooled, 3, 1.5),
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

std::vector<Row> MeasureRows(const std::vector<Comparison>& comparisons, const Flags& flags) {
  std::vector<Row> rows;
  for (const auto& [target, run] : comparisons) {
    if (target.work.find(flags.only) != std::string::npos) {
      std::cerr << "measuring: " << target.work << ", against " << target.baseline << "\n";
      rows.push_back({target, run(flags.effort)});
    }
  }
  return rows;
}

int Run(const Flags& flags) {
  std::string tables;
  bool has_miss = false;
  for (const auto comparisons : {OnOneMachine, AcrossZones}) {
    const std::vector<Row> rows = MeasureRows(comparisons(), flags);
    tables += rows.empty() ? "" : TableOf(rows) + "\n";
    has_miss = has_miss || std::ranges::any_of(rows, MissesMust);
  }
  if (tables.empty()) {
    std::cerr << "error: no row's work contains \"" << flags.only << "\"\n";
    return 2;
  }
  std::cout << "\n" << tables;
  if (flags.effort.is_smoke) {
    std::cout << "This was a smoke run; its figures mean nothing.";
  } else {
    std::cout << "Figures are medians of " << flags.effort.rounds << " interleaved rounds.";
  }
  std::cout << " Every journal was verified.\n";
  return flags.checks && has_miss ? 1 : 0;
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
