#include "api/cli/adapter/monitor.h"

#include <csignal>

#include "api/server/metrics.h"
#include "api/server/process_metrics.h"
#include "api/server/service_routes.h"
#include "engine/base/status_macros.h"

namespace api::cli::adapter {

Monitor::Monitor(std::shared_ptr<const RunCounts> counts) : counts_(std::move(counts)) {
  const ReadinessCheck check = [this](const Readiness::Callback& done) {
    const std::string why = State().why_not_ready;
    done({why.empty() ? "ok" : "not_ready", why});
  };
  AddHealthRoutes(router_, check, check, {});
  AddMetricsRoute(router_, [this] { return PrometheusText(Collect()); });
}

absl::Status Monitor::Listen(const std::string& host_and_port) {
  // Connections must not use up the files that the commands need.
  transport_ =
      std::make_unique<Transport>(TransportOptions{.max_body = 1024, .max_connections = 64});
  RETURN_IF_ERROR(transport_->Listen(host_and_port, router_).status());
  // A thread inherits the mask, and only the main thread may get these.
  sigset_t stops;
  sigset_t before;
  sigemptyset(&stops);
  for (const int number : {SIGTERM, SIGINT, SIGHUP}) {
    sigaddset(&stops, number);
  }
  pthread_sigmask(SIG_BLOCK, &stops, &before);
  transport_->Start();
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return absl::OkStatus();
}

void Monitor::Follow(std::function<RunnerState()> source) {
  const engine::MutexLock lock(mutex_);
  source_ = std::move(source);
}

RunnerState Monitor::State() {
  const engine::MutexLock lock(mutex_);
  return source_ ? source_() : RunnerState();
}

Samples Monitor::Collect() {
  const RunnerState state = State();
  const RunCounts::Totals totals = counts_->totals();
  Samples samples;
  samples.Gauge("halo_runner_ready", "1 while the runner's /readyz answers 200.",
                state.why_not_ready.empty());
  samples.Gauge("halo_runner_leading", "1 while this runner holds the lease and does the work.",
                state.is_leading);
  samples.Gauge("halo_runner_running_commands", "Commands that run now.", totals.running);
  for (const auto& [key, count] : totals.ended) {
    samples.Counter("halo_runner_runs_total", "Runs that have ended, by action and reason.", count,
                    {{"action", key.first}, {"reason", key.second}});
  }
  samples.Counter("halo_runner_run_seconds_total", "Time that the ended runs have taken.",
                  std::chrono::duration<double>(totals.time).count());
  AddProcess(samples);
  return samples;
}

}  // namespace api::cli::adapter
