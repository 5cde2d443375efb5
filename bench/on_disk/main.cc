// Compares a table on disk with the same declarations in memory, and with look-ups in Postgres.
// docs/reference/performance.md gives the method.

#include <filesystem>
#include <iostream>
#include <map>
#include <sstream>

#include <absl/strings/numbers.h>

#include "bench/on_disk/journal_filler.h"
#include "bench/on_disk/shapes.h"
#include "bench/support/figures.h"
#include "bench/support/or_die.h"
#include "bench/targets/table.h"
#include "tests/support/postgres.h"

namespace bench {
namespace {

constexpr char kOnDiskUsage[] = R"(usage: ./dev bench on-disk [--only PART] [FLAG...]

  --only near     compare replays, starts, reads and writes; a key's events lie close together
  --only far      compare only the replay of a journal in which a key's events lie far apart
  --only growth   compare such a replay on disk with one of a tenth of the events
  --events N      fill the journal of those three parts with N events (10,000,000)
  --cgroup DIR    run the processes of the part growth in that control group, to limit their memory

  --only shapes   measure the memory and time of live writes and of a replay, for each shape of data
  --only SHAPE    do so for one of 200b, 2kb, 20kb, words, apart and models
  --only queue    work off a queue, in memory and on disk
  --only timers   let timers expire, in memory and on disk
  --only failing  fire timers behind rows that fail, in memory and on disk
  --rows N        give these parts N rows, instead of their own numbers
  --memory MIB    give their tables that budget (256)

  --rounds N      take the medians of N rounds (3)

By default it runs all parts but growth. It exits with 1 if a median misses its must.
)";

constexpr char kShapesWorker[] = HALO_BENCH_FOLDER "/on_disk_shapes_worker";
constexpr std::uint64_t kNearGap = 100;

using Figures = std::map<std::string, double>;
using Steps = std::vector<std::string>;

struct DiskFlags {
  bool Has(std::string_view part) const { return only.empty() || only == part; }
  std::uint64_t RowsOr(std::uint64_t usual) const { return rows == 0 ? usual : rows; }

  std::string only;
  std::string cgroup;
  std::uint64_t events = 10'000'000;
  std::uint64_t rows = 0;
  std::uint64_t memory_mib = 256;
  int rounds = 3;
};

Figures FiguresOfWorker(const Steps& command) {
  const support::Finished done =
      OrDie(support::RunProcess({.argv = command}, engine::Deadline::Infinite()));
  OrDie(done.exit.code == 0 ? absl::OkStatus() : absl::InternalError(done.err));
  Figures figures;
  std::istringstream lines(done.out);
  for (std::string name; lines >> name;) {
    lines >> figures[name];
  }
  return figures;
}

// A journal, and the cache of the processes that have its table on disk.
class DiskLedger {
 public:
  DiskLedger(const std::string& name, std::uint64_t keys, std::uint64_t gap,
             std::string cgroup = "")
      : url_(OrDie(support::SharedCluster().CreateDatabase(name))), cgroup_(std::move(cgroup)) {
    OnDisk();
    if (keys > 0) {
      std::cerr << "filling a journal with " << WithCommas(kEventsOfTransfer * keys) << " events\n";
      JournalFiller(url_).Fill(keys, gap);
    }
  }

  const std::string& url() const { return url_; }
  Figures InMemory(const Steps& steps = {}) const { return Run("", steps); }
  Figures OnDisk(const Steps& steps = {}) const { return Run(Cache(), steps); }
  Figures OnEmptyDisk(const Steps& steps = {}) const {
    std::filesystem::remove_all(Cache());
    return OnDisk(steps);
  }

 private:
  std::string Cache() const { return directory_->path() + "/cache"; }

  Figures Run(const std::string& cache, const Steps& steps) const {
    Steps command = {HALO_BENCH_FOLDER "/on_disk_worker", url_, cache};
    command.insert(command.end(), steps.begin(), steps.end());
    if (!cgroup_.empty()) {
      command.insert(command.begin(),
                     {"sh", "-c", R"(echo $$ >"$0/cgroup.procs" && exec "$@")", cgroup_});
    }
    return FiguresOfWorker(command);
  }

  const std::string url_;
  const std::string cgroup_;
  const std::unique_ptr<support::PrivateDirectory> directory_ =
      OrDie(support::PrivateDirectory::Make());
};

// The states of the same keys in a table of Postgres, as an event store with projections has them.
class StatesInPostgres {
 public:
  StatesInPostgres(const std::string& url, std::uint64_t keys) : connection_(url), keys_(keys) {
    connection_.Run("create table states (key text collate \"C\", state text)");
    std::uint64_t next = 0;
    connection_.Copy("states", [&](std::string& lines) {
      for (; next < keys && lines.size() < 100'000; ++next) {
        lines += KeyOfTransfer(next) + "\t" + std::string(100, 's') + "\n";
      }
    });
    connection_.Run("alter table states add primary key (key)");
    connection_.Run("vacuum analyze states");
  }

  double MicrosOfLookUp() {
    std::vector<double> micros(5000);
    for (double& time : micros) {
      const std::vector<std::string> key = {KeyOfTransfer(engine::SystemRandom().Below(keys_))};
      const engine::Duration start = engine::SystemClock().SinceBoot();
      const bool is_found =
          connection_.Ask("select state from states where key = $1", key).size() == 1;
      time = std::chrono::duration<double, std::micro>(engine::SystemClock().SinceBoot() - start)
                 .count();
      OrDie(is_found ? absl::OkStatus() : absl::InternalError("Postgres lacks a key"));
    }
    return Median(micros);
  }

 private:
  Connection connection_;
  const std::uint64_t keys_;
};

class DiskRows {
 public:
  void Add(const Target& target, double on_disk, double baseline) {
    auto row = std::ranges::find_if(rows_, [&](const Row& other) {
      return other.target.work == target.work && other.target.baseline == target.baseline;
    });
    row = row == rows_.end() ? rows_.insert(row, {target, {}}) : row;
    row->rounds.push_back({on_disk, baseline});
  }
  const std::vector<Row>& rows() const { return rows_; }

 private:
  std::vector<Row> rows_;
};

void AddRestarts(const DiskLedger& ledger, std::uint64_t unused_keys, DiskRows& rows) {
  const DiskLedger empty("empty" + std::to_string(unused_keys), 0, 0);
  const double of_empty = empty.OnDisk().at("open");
  rows.Add({"`Open` after a clean stop", "an empty store's and 0.5 s", Measure::kTime, 1},
           ledger.OnDisk({"write", std::to_string(unused_keys), "die"}).at("open"),
           of_empty + 0.5e6);
  rows.Add({"`Open` after a kill", "an empty store's and 3 s", Measure::kTime, 1},
           ledger.OnDisk().at("open"), of_empty + 3e6);
}

void CompareNearEvents(std::uint64_t keys, int rounds, DiskRows& rows) {
  using enum Measure;
  constexpr std::uint64_t kKeysOfWriters = 1'000'000'000;
  const DiskLedger ledger("near", keys, kNearGap);
  StatesInPostgres postgres(ledger.url(), keys);
  std::uint64_t unused_keys = keys;
  const auto read_and_write = [&] {
    return Steps{"read", std::to_string(keys), "write",
                 std::to_string(unused_keys += kKeysOfWriters)};
  };
  for (int round = 0; round < rounds; ++round) {
    const Figures memory = ledger.InMemory(read_and_write());
    const Figures disk = ledger.OnEmptyDisk(read_and_write());
    const double in_postgres = postgres.MicrosOfLookUp();
    const auto add = [&](const char* work, const char* name, Measure measure, double must,
                         double aim) {
      rows.Add({work, "in memory", measure, must, aim}, disk.at(name), memory.at(name));
    };
    add("peak megabytes of a replay", "megabytes", kCount, 0.3, 0.15);
    add("processor time of a replay", "processor", kTime, 1.5, 0.6);
    add("an old key", "old", kTime, 4, 2);
    add("a missing key", "missing", kTime, 4, 2);
    add("a scan of 50 rows", "scan", kTime, 15, 7);
    add("64 writers of new keys", "writes", kRate, 0.4, 0.8);
    rows.Add({"an old key", "a look-up in Postgres", kTime, 0.6, 0.3}, disk.at("old"), in_postgres);
    rows.Add({"a count", "a look-up in Postgres", kTime, 25, 8}, disk.at("count"), in_postgres);
    AddRestarts(ledger, unused_keys += kKeysOfWriters, rows);
    rows.Add({"a replay with a derived row for each key", "in memory", kTime, 2.5, 1.3},
             ledger.OnEmptyDisk({"derived"}).at("processor"),
             ledger.InMemory({"derived"}).at("processor"));
  }
}

void CompareFarEvents(std::uint64_t keys, int rounds, DiskRows& rows) {
  const DiskLedger ledger("far", keys, keys / 10);
  for (int round = 0; round < rounds; ++round) {
    rows.Add({"a replay with a key's events far apart", "in memory", Measure::kTime, 3, 2},
             ledger.OnEmptyDisk().at("processor"), ledger.InMemory().at("processor"));
  }
}

void CompareWithATenth(std::uint64_t keys, const std::string& cgroup, DiskRows& rows) {
  using enum Measure;
  const Figures tenth = DiskLedger("tenth", keys / 10, keys / 100, cgroup)
                            .OnEmptyDisk({"read", std::to_string(keys / 10)});
  const DiskLedger ledger("growth", keys, keys / 10, cgroup);
  const Figures all = ledger.OnEmptyDisk({"read", std::to_string(keys)});
  rows.Add({"peak megabytes of a replay", "512", kCount, 1}, all.at("megabytes"), 512);
  rows.Add({"peak megabytes of a replay", "a tenth of the events", kCount}, all.at("megabytes"),
           tenth.at("megabytes"));
  rows.Add({"processor time of a replay", "ten times that of a tenth", kTime, 2, 1.3},
           all.at("processor"), 10 * tenth.at("processor"));
  rows.Add({"an old key", "a tenth of the events", kTime}, all.at("old"), tenth.at("old"));
  AddRestarts(ledger, keys, rows);
}

// A journal for one part of shapes_worker.cc. Each run begins with an empty cache.
class JournalOfTexts {
 public:
  JournalOfTexts(std::string_view part, const DiskFlags& flags)
      : part_(part), memory_mib_(flags.memory_mib) {}

  Figures Run(bool is_on_disk, std::uint64_t rows, const std::string& step = "write") const {
    const auto cache = OrDie(support::PrivateDirectory::Make());
    return FiguresOfWorker({kShapesWorker, url_, is_on_disk ? cache->path() : "",
                            std::to_string(memory_mib_), part_, std::to_string(rows), step});
  }

 private:
  const std::string part_;
  const std::uint64_t memory_mib_;
  const std::string url_ = OrDie(support::SharedCluster().CreateDatabase("texts"));
};

// The empty program declares the same tables, and writes one row.
void AddMemory(const std::string& work, const Figures& run, const DiskFlags& flags,
               DiskRows& rows) {
  static const double empty = JournalOfTexts("models", flags).Run(true, 1).at("megabytes");
  rows.Add({work + ", peak MiB beyond the empty program", "the budget", Measure::kCount, 1.25, 1},
           run.at("megabytes") - empty, static_cast<double>(flags.memory_mib));
}

void MeasureShape(const DataShape& shape, const DiskFlags& flags, DiskRows& rows) {
  const std::string name(shape.name);
  const std::uint64_t count = flags.RowsOr(shape.rows);
  const JournalOfTexts journal(name, flags);
  const Figures writes = journal.Run(true, count);
  const Figures replay = journal.Run(true, count, "replay");
  AddMemory(name + ": live writes", writes, flags, rows);
  AddMemory(name + ": a replay", replay, flags, rows);
  rows.Add({name + ": processor time of live writes", "their replay", Measure::kTime},
           writes.at("processor"), replay.at("processor"));
  rows.Add({name + ": processor time of a replay", "in memory", Measure::kTime},
           replay.at("processor"), journal.Run(false, count, "replay").at("processor"));
}

void MeasureWaitingRows(const std::string& part, bool is_on_disk, const DiskFlags& flags,
                        DiskRows& rows) {
  using enum Measure;
  const std::string name = part + (is_on_disk ? " on disk" : " in memory");
  // The timers end between two flushes, where a layer hides many of them.
  const std::uint64_t usual = part == "queue" ? 100'000 : part == "timers" ? 120'000 : 50'000;
  const Figures run = JournalOfTexts(part, flags).Run(is_on_disk, flags.RowsOr(usual));
  if (part == "failing") {
    rows.Add({name + ": a good timer when the job starts", "1 s", kTime, 1}, run.at("first"), 1e6);
    rows.Add({name + ": the slowest later good timer", "1 s", kTime, 1}, run.at("later"), 1e6);
  } else {
    rows.Add({name + ": processor time of a later write", "at first", kTime, 2, 1.2},
             run.at("later"), run.at("first"));
  }
  if (part != "queue") {
    rows.Add({name + ": the retry of a row", "its pause", kTime, 2, 1.2}, run.at("retry"), 0.5e6);
  }
  if (is_on_disk) {
    AddMemory(name, run, flags, rows);
  }
}

void MeasureTexts(const DiskFlags& flags, DiskRows& rows) {
  for (const DataShape& shape : kDataShapes) {
    if (flags.Has("shapes") || flags.Has(shape.name)) {
      MeasureShape(shape, flags, rows);
    }
  }
  for (const char* part : {"queue", "timers", "failing"}) {
    if (flags.Has(part)) {
      MeasureWaitingRows(part, /*is_on_disk=*/false, flags, rows);
      MeasureWaitingRows(part, /*is_on_disk=*/true, flags, rows);
    }
  }
}

bool ParseDiskFlags(const std::vector<std::string>& words, DiskFlags& flags) {
  bool is_valid = words.size() % 2 == 0;
  for (std::size_t i = 0; is_valid && i < words.size(); i += 2) {
    const std::string& value = words[i + 1];
    const auto is_number = [&](const char* flag, auto& number, int least) {
      return words[i] == flag && absl::SimpleAtoi(value, &number) &&
             std::cmp_greater_equal(number, least);
    };
    flags.only = words[i] == "--only" ? value : flags.only;
    flags.cgroup = words[i] == "--cgroup" ? value : flags.cgroup;
    is_valid = words[i] == "--cgroup" || words[i] == "--only" ||
               is_number("--events", flags.events, 1000) || is_number("--rows", flags.rows, 1) ||
               is_number("--memory", flags.memory_mib, 1) || is_number("--rounds", flags.rounds, 1);
  }
  return is_valid;
}

void MeasureParts(const DiskFlags& flags, DiskRows& rows) {
  const std::uint64_t keys = flags.events / kEventsOfTransfer;
  if (flags.Has("near")) {
    CompareNearEvents(keys, flags.rounds, rows);
  }
  if (flags.Has("far")) {
    CompareFarEvents(keys, flags.rounds, rows);
  }
  if (flags.only == "growth") {
    CompareWithATenth(keys, flags.cgroup, rows);
  }
  for (int round = 0; round < flags.rounds; ++round) {
    MeasureTexts(flags, rows);
  }
}

int RunOnDisk(const std::vector<std::string>& words) {
  DiskFlags flags;
  DiskRows rows;
  if (ParseDiskFlags(words, flags)) {
    MeasureParts(flags, rows);
  }
  if (rows.rows().empty()) {
    std::cerr << kOnDiskUsage;
    return 2;
  }
  std::cout << TableOf(rows.rows());
  return std::ranges::any_of(rows.rows(), MissesMust) ? 1 : 0;
}

}  // namespace
}  // namespace bench

int main(int argc, char** argv) {
  return bench::RunOnDisk({argv + 1, argv + argc});
}
