// Commands go through the committer, and each writes a record and an audit entry. Every round has
// a new database.

#include <filesystem>
#include <iostream>

#include "bench/floors/postgres.h"
#include "bench/support/kills.h"
#include "bench/support/stores.h"
#include "bench/support/verify.h"
#include "bench/targets/comparisons.h"
#include "engine/base/thread.h"
#include "engine/read/coalescer.h"

namespace bench {
namespace {

// Like the baseline, the writers connect and prepare their statements before they are timed.
constexpr engine::Duration kWarmUp = std::chrono::milliseconds(400);

// Returns the commands that were committed between `start` and `end` on the boot clock.
std::size_t WriteBetween(const std::string& url, int writers, engine::Duration start,
                         engine::Duration end) {
  Workbench bench(url);
  engine::Coalescer audit(bench.store().journal(), bench.audit(), {});
  const auto committer = bench.NewCommitter();
  // As in a server, the other processes' audit entries are folded in the background.
  const engine::Thread background("background", [&] {
    while (Now() < end) {
      Pause(std::chrono::milliseconds(100));
      OrDie(audit.JoinAndWait());
    }
  });
  RunWritersUntil(*committer, writers, start);
  return RunWritersUntil(*committer, writers, end);
}

double RateOfCommands(const Effort& effort, int writers, int processes) {
  const std::string url = NewDatabase();
  const engine::Duration start = Now() + kWarmUp;
  const engine::Duration end = start + effort.length();
  std::vector<std::unique_ptr<support::Process>> others;
  for (int i = 1; i < processes; ++i) {
    others.push_back(OrDie(
        support::Process::Start({{std::filesystem::read_symlink("/proc/self/exe"), kWriterFlag, url,
                                  std::to_string(writers / processes),
                                  std::to_string(start.count()), std::to_string(end.count())}})));
  }
  const int own = writers - writers / processes * (processes - 1);
  std::size_t commands = WriteBetween(url, own, start, end);
  for (const auto& other : others) {
    commands += std::stoul(OrDie(other->WaitForLine(" commands", StepDeadline())));
  }
  VerifyJournal(url, commands);
  OrDie(support::Sql(url, "checkpoint"));
  return static_cast<double>(commands) / std::chrono::duration<double>(end - start).count();
}

}  // namespace

std::vector<Round> CompareWriters(const Effort& effort, int writers, int processes) {
  return Interleave(
      effort, [&] { return RateOfCommands(effort, writers, processes); },
      [&] { return OneTransactionARecord(NewDatabase(), writers, effort.length()); });
}

int WriterMain(const std::vector<std::string>& arguments) {
  ENGINE_CHECK(arguments.size() == 5);
  std::cout << WriteBetween(arguments[1], std::stoi(arguments[2]),
                            engine::Duration(std::stoll(arguments[3])),
                            engine::Duration(std::stoll(arguments[4])))
            << " commands\n";
  return 0;
}

}  // namespace bench
