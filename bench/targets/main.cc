// Measures Halo against its floors and peers, and prints the tables
// (docs/reference/performance.md).

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <utility>

#include <absl/strings/numbers.h>
#include <absl/strings/str_format.h>
#include <unistd.h>

#include "bench/support/fleet.h"
#include "bench/targets/comparisons.h"
#include "engine/base/logging.h"

namespace bench {
namespace {

constexpr char kUsage[] = R"(usage: ./dev bench [FLAG...]

  --check         exit with 1 if a median misses its must, or if a must cannot be measured
  --musts         run only the rows that have a must
  --only TEXT     run only the rows whose work contains TEXT
  --against PATH  also give the fleet's work to this halo-server of another build
  --rounds N      measure each side N times: 7 by default, and at least 5
  --smoke         run one short round, which shows that the benchmark works and measures nothing

  BENCH_PAYLOADS        a folder with the cluster.json that the fleet creates
  BENCH_KUBE_APISERVER  the path of kube-apiserver; if it is empty, those rows are left out
)";

struct Comparison {
  Target target;
  std::function<std::vector<Round>(const Effort&)> run;
};

template <class... Arguments>
auto With(auto compare, Arguments... arguments) {
  return [compare = std::move(compare), ... arguments = std::move(arguments)](
             const Effort& effort) { return compare(effort, arguments...); };
}

constexpr Measure kRate = Measure::kRate;
constexpr Measure kTime = Measure::kTime;
constexpr char kTail[] = "the bare tail query";
constexpr char kKubernetes[] = "three Kubernetes API servers";
constexpr Route kStraight;
constexpr Route kPooled = {.is_pooled = true};

// These rows have only aims. Their must is the preceding release's rate, which --against names.
std::vector<Comparison> OfAFleet() {
  const std::string etcd = "three etcd members";
  const auto row = [](std::string work, std::string peer, double aim, auto compare) {
    return Comparison{{std::move(work), std::move(peer), kRate, {}, aim}, std::move(compare)};
  };
  std::vector<Comparison> rows;
  for (const Crowd crowd : {Crowd::kAll, Crowd::kAllToOne}) {
    const std::string to = crowd == Crowd::kAll ? "" : ", to one replica";
    const auto beside_etcd = [crowd](FleetWork work) {
      return With(CompareFleetWithEtcd, work, crowd);
    };
    rows.insert(rows.end(),
                {row("creates with keys" + to, etcd, 2, beside_etcd(FleetWork::kCreates)),
                 row("reports, four of a resource together" + to, etcd, 2.5,
                     beside_etcd(FleetWork::kReports)),
                 row("such reports, each with new `data`" + to, etcd, 2,
                     beside_etcd(FleetWork::kChangingReports))});
  }
  rows.insert(rows.end(), {row("reports on one resource", etcd + ", one key", 2,
                               With(CompareFleetWithEtcd, FleetWork::kHotReports, Crowd::kAll)),
                           row("creates with TLS and a token", kKubernetes, 15,
                               With(CompareFleetWithKubernetes, FleetWork::kCreates)),
                           row("reads with TLS and a token", kKubernetes, 25,
                               With(CompareFleetWithKubernetes, FleetWork::kReads))});
  return rows;
}

Comparison ShortCatchUp(const SharedHistory& history, std::size_t backlog, Route route,
                        std::optional<double> must = {}, std::optional<double> aim = {}) {
  const std::string work =
      absl::StrFormat("p50 of a catch-up of %d record%s%s", backlog, backlog == 1 ? "" : "s",
                      route.is_pooled ? " behind the pooler" : ", direct");
  return {{work, kTail, kTime, must, aim}, With(CompareShortCatchUps, history, route, backlog)};
}

std::vector<Comparison> DirectCatchUps(const SharedHistory& history) {
  return {
      ShortCatchUp(history, 1, kStraight, 2.6, 1.5),
      ShortCatchUp(history, 100, kStraight, 3, 1.5),
      {{"catch-up of 10,000 records, direct", "binary COPY of the same rows", kTime, 2, 1.2},
       With(CompareLongCatchUps, history)},
  };
}

std::vector<Comparison> OnOneMachine(const SharedHistory& history) {
  const std::string locked = "one locked transaction a record";
  const std::string nginx = "nginx, the same response";
  return {
      {{"durable POST of a cluster, 64 connections", "etcd put over HTTP", kRate}, ComparePosts},
      {{"commands of 1 writer", locked, kRate}, With(CompareWriters, 1, 1)},
      {{"commands of 16 writers", locked, kRate}, With(CompareWriters, 16, 1)},
      {{"commands of 64 writers", locked, kRate}, With(CompareWriters, 64, 1)},
      {{"commands of 64 writers over 3 processes", locked, kRate}, With(CompareWriters, 64, 3)},
      {{"GET at `latest`, 64 connections", nginx, kRate}, With(CompareGets, "latest")},
      {{"GET at `cached`, 64 connections", nginx, kRate}, With(CompareGets, "cached")},
      {{"p50 of one reader's catch-up, nothing new", kTail, kTime},
       With(CompareEmptyCatchUps, history, Server::kQuiet)},
      {{"the same catch-up while other transactions commit", kTail, kTime},
       With(CompareEmptyCatchUps, history, Server::kBusy)},
  };
}

std::vector<Comparison> AcrossZones(const SharedHistory& history) {
  const std::string pooled = " behind the pooler, 1 ms";
  const std::string readers = "63 readers on 3 replicas" + pooled;
  const std::string writers = "63 writers with keys on 3 replicas" + pooled;
  const std::string select = "`select 1` by the same way";
  const std::string hyperfleet = "HyperFleet's own tables";
  return {
      {{"p50 of a lone GET at `latest`" + pooled, select, kTime}, CompareLoneGets},
      {{readers, "the same, direct", kRate}, CompareReadersWithDirect},
      {{writers, "direct, without keys", kRate}, CompareWritersWithDirect},
      {{writers, "three etcd members", kRate}, CompareWritersWithEtcd},
      {{writers, hyperfleet, kRate}, CompareWritersWithHyperFleet},
      {{readers, hyperfleet, kRate}, CompareReadersWithHyperFleet},
      {{"p50 of a lone POST with a key" + pooled, select, kTime}, CompareLonePosts},
      ShortCatchUp(history, 0, kStraight),
      ShortCatchUp(history, 0, kPooled),
      ShortCatchUp(history, 1, kPooled),
      ShortCatchUp(history, 100, kPooled),
  };
}

std::vector<Comparison> OnlyForOtherBuild() {
  const auto row = [](const char* name, FleetWork work, Crowd crowd = Crowd::kAll) {
    return Comparison{{name, "the other build"}, With(CompareFleetWithOtherBuild, work, crowd)};
  };
  return {
      row("one client's creates", FleetWork::kCreates, Crowd::kOneClient),
      row("one client's reports", FleetWork::kReports, Crowd::kOneClient),
      row("one client's reads", FleetWork::kReads, Crowd::kOneClient),
      row("reads without TLS", FleetWork::kReads),
      row("lists of 20 clusters", FleetWork::kLists),
      row("searches by a label", FleetWork::kLabelSearches),
      row("searches by a condition", FleetWork::kConditionSearches),
      row("searches in every spec", FleetWork::kSpecSearches),
  };
}

struct Flags {
  Effort effort;
  bool checks = false;
  bool only_musts = false;
  std::string only;
};

absl::StatusOr<Flags> ParseFlags(const std::vector<std::string>& words) {
  Flags flags;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const bool has_value = i + 1 < words.size();
    if (words[i] == "--check") {
      flags.checks = true;
    } else if (words[i] == "--musts") {
      flags.only_musts = true;
    } else if (words[i] == "--against" && has_value && !words[i + 1].empty()) {
      flags.effort.other_build = words[++i];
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
  if (const char* const program = std::getenv("BENCH_KUBE_APISERVER")) {
    flags.effort.kube_apiserver = program;
  }
  for (std::string* program : {&flags.effort.other_build, &flags.effort.kube_apiserver}) {
    if (program->empty()) {
      continue;
    }
    if (access(program->c_str(), X_OK) != 0 || !std::filesystem::is_regular_file(*program)) {
      return absl::InvalidArgumentError(*program + " is not a program");
    }
    *program = std::filesystem::absolute(*program);
  }
  flags.effort.rounds = flags.effort.is_smoke ? 1 : flags.effort.rounds;
  return flags;
}

struct Results {
  void AddTable(const std::string& title, const std::vector<Row>& rows) {
    text += rows.empty() ? "" : absl::StrFormat("%s\n\n%s\n", title, TableOf(rows));
    has_miss = has_miss || std::ranges::any_of(rows, MissesMust);
  }

  std::string text;
  bool has_miss = false;
};

Results MeasureTables(const Flags& flags) {
  Results results;
  const auto measure = [&](const std::vector<Comparison>& comparisons) {
    std::vector<Row> rows;
    for (const auto& [target, run] : comparisons) {
      if (target.work.find(flags.only) == std::string::npos) {
        continue;
      }
      if (target.baseline == kKubernetes && flags.effort.kube_apiserver.empty()) {
        results.text += "Not measured without BENCH_KUBE_APISERVER: " + target.work + ".\n\n";
        results.has_miss = true;
      } else {
        std::cerr << "measuring: " << target.work << ", against " << target.baseline << "\n";
        rows.push_back({target, run(flags.effort)});
      }
    }
    return rows;
  };
  std::vector<Row> fleet = measure(OfAFleet());
  results.AddTable("A fleet's work: three replicas, a pooler, 1 ms, 63 clients", fleet);
  if (!fleet.empty() && flags.effort.other_build.empty()) {
    results.text +=
        "The musts of these rows need --against with the preceding release's server.\n\n";
    results.has_miss = true;
  }
  const SharedHistory history = NewSharedHistory();
  results.AddTable("Catch-ups", measure(DirectCatchUps(history)));
  if (!flags.effort.other_build.empty()) {
    std::ranges::move(measure(OnlyForOtherBuild()), std::back_inserter(fleet));
    results.AddTable("Against " + flags.effort.other_build, AgainstOtherBuild(fleet));
  }
  if (!flags.only_musts) {
    results.AddTable("On one machine", measure(OnOneMachine(history)));
    results.AddTable("Across zones", measure(AcrossZones(history)));
    if (std::string_view("an idle replica").find(flags.only) != std::string_view::npos) {
      results.text +=
          absl::StrFormat("An idle replica sends %.0f statements a second; the aim is 10.\n\n",
                          CountIdleStatements(flags.effort));
    }
  }
  return results;
}

int Run(const Flags& flags) {
  const Results results = MeasureTables(flags);
  if (results.text.empty()) {
    std::cerr << "error: no row's work contains \"" << flags.only << "\"\n";
    return 2;
  }
  std::cout << "\n" << results.text;
  if (flags.effort.is_smoke) {
    std::cout << "This was a smoke run; its figures mean nothing.";
  } else {
    std::cout << "Figures are medians of " << flags.effort.rounds << " interleaved rounds.";
  }
  std::cout << " Every journal of this build was verified.\n";
  return flags.checks && results.has_miss ? 1 : 0;
}

}  // namespace

std::vector<Round> Interleave(const Effort& effort, const Side& halo, const Side& baseline,
                              const Side& other_build) {
  std::vector<Round> rounds(effort.rounds);
  std::vector<std::function<void(Round&)>> turns = {[&](Round& round) { round.halo = halo(); }};
  if (baseline) {
    turns.emplace_back([&](Round& round) { round.baseline = baseline(); });
  }
  if (other_build) {
    turns.emplace_back([&](Round& round) { round.other_build = other_build(); });
  }
  for (Round& round : rounds) {
    for (const auto& turn : turns) {
      turn(round);
    }
    std::ranges::reverse(turns);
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
