#include "bench/library/processes/service.h"

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <iterator>
#include <sstream>

#include <absl/strings/str_format.h>

#include "bench/library/processes/worker.h"
#include "bench/support/loop.h"
#include "bench/support/or_die.h"
#include "tests/support/process.h"

namespace bench {
namespace {

// The workers have this long to see the schedule and start their threads.
constexpr engine::Duration kNotice = std::chrono::milliseconds(20);
constexpr engine::Duration kLongestWarmUp = std::chrono::milliseconds(500);

// Passes the worker's warnings on, because they can explain a figure.
std::string OutputAtExit(support::Process& worker) {
  const int code = OrDie(worker.Wait(StepDeadline())).code;
  std::cerr << worker.Stderr();
  if (code != 0) {
    OrDie(absl::InternalError(absl::StrFormat("a worker ended with %d", code)));
  }
  return worker.Stdout();
}

// Returns the microseconds of processor time that each process has used, with all its threads.
std::map<pid_t, double> ProcessorTimesOf(const std::vector<pid_t>& pids) {
  std::map<pid_t, double> times;
  for (const pid_t pid : pids) {
    clockid_t clock = 0;
    if (timespec used{};
        clock_getcpuclockid(pid, &clock) == 0 && clock_gettime(clock, &used) == 0) {
      times[pid] = static_cast<double>(used.tv_sec) * 1e6 + static_cast<double>(used.tv_nsec) / 1e3;
    }
  }
  return times;
}

std::vector<pid_t> ChildrenOf(pid_t parent) {
  std::ifstream list(absl::StrFormat("/proc/%d/task/%d/children", parent, parent));
  return {std::istream_iterator<pid_t>(list), {}};
}

double ProcessorTimeSince(std::map<pid_t, double> before, const std::vector<pid_t>& pids) {
  double sum = 0;
  for (const auto& [pid, used] : ProcessorTimesOf(pids)) {
    sum += used - before[pid];
  }
  return sum;
}

}  // namespace

struct Service::Report {
  double CountEnded(engine::Duration from, engine::Duration length) const {
    return static_cast<double>(std::ranges::count_if(ends_us, [&](std::int64_t end) {
      return end >= WholeMicros(from) && end < WholeMicros(from + length);
    }));
  }

  WritesByKey writes;
  std::vector<std::int64_t> ends_us;
  std::vector<double> latencies_us;
  std::vector<double> deliveries_us;
};

Service::Service(std::string worker, const StallingCluster& cluster, const std::string& url,
                 ServiceSetup setup)
    : worker_(std::move(worker)),
      cluster_(cluster),
      direct_url_(url),
      delayed_(url, std::chrono::milliseconds(setup.delay_ms)),
      setup_(std::move(setup)) {
  CountStored();  // A worker of Halo creates its tables when it first opens the store.
}

void Service::AddOutput(const std::string& output, Report& report) {
  std::istringstream words(output);
  std::string key;
  std::int64_t number = 0;
  double latency = 0;
  for (std::string word; words >> word;) {
    if (word == "key" && words >> key >> number) {
      report.writes[key] += number;
    } else if (word == "write" && words >> number >> latency) {
      report.ends_us.push_back(number);
      report.latencies_us.push_back(latency);
    } else if (word == "delivery" && words >> latency) {
      report.deliveries_us.push_back(latency);
    }
  }
}

ServiceFigures Service::Run(engine::Duration length) {
  ++run_;
  const auto directory = OrDie(support::PrivateDirectory::Make());
  const std::string schedule_file = directory->path() + "/schedule";
  const auto [processes, threads] = setup_.shape;
  std::vector<std::unique_ptr<support::Process>> workers(processes);
  std::vector<pid_t> pids;
  for (int process = 0; process < processes; ++process) {
    workers[process] = OrDie(support::Process::Start(
        {{worker_, "write", delayed_.url(), setup_.load, std::to_string(run_),
          std::to_string(process), std::to_string(processes), std::to_string(threads),
          std::to_string(setup_.writes_per_second), schedule_file,
          setup_.subscribes ? "yes" : "no"}}));
    pids.push_back(workers[process]->pid());
  }
  for (const auto& worker : workers) {
    OrDie(worker->WaitForLine("ready", StepDeadline()));
  }

  const engine::Duration warm_up = Now() + kNotice;
  const engine::Duration begin = warm_up + std::min(length / 2, kLongestWarmUp);
  const engine::Duration recovered = length + kShortStall + kRecoveryTime;
  const engine::Duration end = begin + length + (setup_.stall == Stall::kNone ? 0 : 1) * recovered;
  const std::string times =
      absl::StrFormat("%d %d %d", warm_up.count(), begin.count(), end.count());
  // The rename keeps a worker from reading half of the file.
  std::filesystem::rename(OrDie(directory->Write("draft", times)), schedule_file);
  SleepUntil(begin);
  const pid_t postmaster = cluster_.postgres().postmaster_pid();
  const auto postgres_before = ProcessorTimesOf(ChildrenOf(postmaster));
  const auto writers_before = ProcessorTimesOf(pids);
  SleepUntil(begin + length);
  const double writers_us = ProcessorTimeSince(writers_before, pids);
  const double postgres_us = ProcessorTimeSince(postgres_before, ChildrenOf(postmaster));
  cluster_.StallWriters(setup_.stall, direct_url_);
  SleepUntil(end);

  Report report;
  for (const auto& worker : workers) {
    AddOutput(OutputAtExit(*worker), report);
  }
  if (CountStored().writes != report.writes) {
    OrDie(absl::DataLossError(worker_ + " did not store exactly the acknowledged writes"));
  }
  const double writes = report.CountEnded({}, length);
  const LoopSummary latencies = Summarize(length, report.latencies_us);
  return {.rate = writes / latencies.seconds,
          .rate_after_stall = report.CountEnded(recovered, length) / latencies.seconds,
          .p50_us = latencies.p50_us,
          .p99_us = latencies.p99_us,
          .delivery_us = Summarize(length, report.deliveries_us).p50_us,
          .postgres_us = postgres_us / std::max(writes, 1.0),
          .writers_us = writers_us / std::max(writes, 1.0)};
}

// A new process counts them, so that no writer's memory can hide a loss.
Service::Report Service::CountStored() const {
  const auto worker = OrDie(support::Process::Start(
      {{worker_, "count", direct_url_, setup_.load, std::to_string(run_)}}));
  Report report;
  AddOutput(OutputAtExit(*worker), report);
  return report;
}

}  // namespace bench
