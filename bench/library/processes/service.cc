#include "bench/library/processes/service.h"

#include <filesystem>
#include <iostream>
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

}  // namespace

struct Service::Report {
  WritesByKey writes;
  std::int64_t measured = 0;
  std::vector<double> latencies_us;
};

Service::Service(std::string worker, const std::string& url, std::string load, Shape shape)
    : worker_(std::move(worker)),
      direct_url_(url),
      delayed_(url),
      load_(std::move(load)),
      shape_(shape) {
  CountStored();  // A worker of Halo creates its tables when it first opens the store.
}

double Service::MeasureRate(engine::Duration length) {
  return static_cast<double>(RunAndVerify(length, 0).measured) /
         std::chrono::duration<double>(length).count();
}

double Service::MeasureP99(engine::Duration length, int writes_per_second) {
  Report report = RunAndVerify(length, writes_per_second);
  return Summarize(length, report.latencies_us).p99_us;
}

void Service::AddOutput(const std::string& output, Report& report) {
  std::istringstream words(output);
  std::string key;
  std::int64_t number = 0;
  for (std::string word; words >> word;) {
    if (word == "key" && words >> key >> number) {
      report.writes[key] += number;
    } else if (word == "measured" && words >> number) {
      report.measured += number;
    } else if (word == "latency" && words >> number) {
      report.latencies_us.push_back(static_cast<double>(number));
    }
  }
}

Service::Report Service::RunAndVerify(engine::Duration length, int writes_per_second) {
  ++run_;
  const auto directory = OrDie(support::PrivateDirectory::Make());
  const std::string schedule_file = directory->path() + "/schedule";
  std::vector<std::unique_ptr<support::Process>> workers(shape_.processes);
  for (int process = 0; process < shape_.processes; ++process) {
    workers[process] = OrDie(support::Process::Start(
        {{worker_, "write", delayed_.url(), load_, std::to_string(run_), std::to_string(process),
          std::to_string(shape_.processes), std::to_string(shape_.threads),
          std::to_string(writes_per_second), schedule_file}}));
  }
  for (const auto& worker : workers) {
    OrDie(worker->WaitForLine("ready", StepDeadline()));
  }

  const engine::Duration warm_up = Now() + kNotice;
  const engine::Duration begin = warm_up + std::min(length / 2, kLongestWarmUp);
  const engine::Duration end = begin + length;
  const std::string times =
      absl::StrFormat("%d %d %d", warm_up.count(), begin.count(), end.count());
  // The rename keeps a worker from reading half of the file.
  std::filesystem::rename(OrDie(directory->Write("draft", times)), schedule_file);
  SleepUntil(end);

  Report report;
  for (const auto& worker : workers) {
    AddOutput(OutputAtExit(*worker), report);
  }
  if (CountStored().writes != report.writes) {
    OrDie(absl::DataLossError(worker_ + " did not store exactly the acknowledged writes"));
  }
  return report;
}

// A new process counts them, so that no writer's memory can hide a loss.
Service::Report Service::CountStored() const {
  const auto worker = OrDie(
      support::Process::Start({{worker_, "count", direct_url_, load_, std::to_string(run_)}}));
  Report report;
  AddOutput(OutputAtExit(*worker), report);
  return report;
}

}  // namespace bench
