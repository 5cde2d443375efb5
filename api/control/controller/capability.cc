#include "api/control/controller/capability.h"

#include "api/control/controller/leader.h"
#include "api/control/shared/parts.h"
#include "api/policy/proposals/forge_check.h"

namespace api {
namespace {

void AddControllerMetrics(const controller::Counters& counters, Samples& samples) {
  samples.Counter("halo_controller_ticks_total", "Rounds that the controller ran.",
                  counters.ticks.load());
  samples.Counter("halo_controller_errors_total", "Errors of the controller.",
                  counters.errors.load());
  for (std::size_t i = 0; i < std::size(counters.verdicts); ++i) {
    samples.Counter("halo_controller_verdicts_total", "Verdicts on experiments.",
                    counters.verdicts[i].load(), {{"verdict", controller::Counters::kVerdicts[i]}});
  }
}

}  // namespace

std::vector<Flag> ControllerCapability::Flags() {
  std::vector<Flag> flags = options.Flags();
  flags.insert(flags.begin(),
               Flag{{"controller", "", "", "", "judge experiments and rollouts, and act on them"},
                    SwitchTo(is_enabled)});
  return flags;
}

absl::Status ControllerCapability::Check() const {
  controller::Setup unused;
  return options.Apply(unused);
}

absl::Status ControllerCapability::Install(Host& host, const SharedParts& shared,
                                           const policy::Watcher* watcher) const {
  if (!is_enabled) {
    host.metrics.emplace_back([](Samples& samples) { AddControllerMetrics({}, samples); });
    return absl::OkStatus();
  }
  auto& source = host.Keep<std::unique_ptr<evidence::Source>>();
  ASSIGN_OR_RETURN(source, evidence::OpenClickHouse(shared.evidence.clickhouse));
  using controller::KillSwitch;
  controller::Setup setup{
      .evidence = source.get(),
      .kill_switch = shared.kill_key ? KillSwitch::kServed : KillSwitch::kNotConfigured,
      .policy_directory = watcher == nullptr ? "" : watcher->directory(),
      .verdicts_file = shared.evidence.verdicts_file};
  RETURN_IF_ERROR(options.Apply(setup));
  host.Keep<proposals::ForgeCheckAtStart>(options.Clone(setup.policy_directory));
  auto& runner = host.Keep<controller::Controller>(std::move(setup));
  const auto tick = [&runner, watcher](controller::TermStore& store) {
    const auto accepted = watcher == nullptr ? nullptr : watcher->Get().good;
    return runner.RunTick(store, accepted.get());
  };
  const auto& leader = host.Keep<controller::Leader>(
      host.store, controller::Schedule{options.interval, host.lease_ttl}, tick);
  host.metrics.emplace_back([&runner, &leader](Samples& samples) {
    AddControllerMetrics(runner.counters(), samples);
    leader.AddMetrics(samples);
  });
  return absl::OkStatus();
}

}  // namespace api
