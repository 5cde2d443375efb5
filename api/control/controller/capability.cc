#include "api/control/controller/capability.h"

#include "api/control/controller/channels.h"
#include "api/control/controller/leader.h"
#include "api/control/controller/notifier.h"
#include "api/control/shared/parts.h"
#include "api/policy/proposals/forge_check.h"
#include "engine/base/text.h"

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

Flag::Setter NotifiedTopicsTo(std::set<std::string>& topics) {
  return [&topics](const std::string& text) {
    topics.clear();
    for (std::size_t begin = 0; begin <= text.size();) {
      const std::size_t end = std::min(text.find(',', begin), text.size());
      const std::string topic(engine::Trim(std::string_view(text).substr(begin, end - begin)));
      if (topic != "verdicts" && topic != "requests" && topic != "decisions" &&
          topic != "budgets") {
        return absl::InvalidArgumentError(
            "must be a list of verdicts, requests, decisions and budgets, with commas");
      }
      topics.insert(topic);
      begin = end + 1;
    }
    return absl::OkStatus();
  };
}

bool HasNoticeTopic(const std::set<std::string>& topics) {
  return topics.size() > topics.count("verdicts");
}

void InstallNotifier(Host& host, controller::Notifier::Settings settings) {
  if (HasNoticeTopic(settings.topics)) {
    const auto& notifier = host.Keep<controller::Notifier>(host.store, std::move(settings));
    host.metrics.emplace_back([&notifier](Samples& samples) { notifier.AddMetrics(samples); });
  }
}

}  // namespace

bool ControllerCapability::has_notices() const {
  return HasNoticeTopic(slack_topics) || HasNoticeTopic(webhook_topics);
}

std::vector<Flag> ControllerCapability::Flags() {
  std::vector<Flag> flags = options.Flags();
  flags.insert(flags.begin(),
               Flag{{"controller", "", "", "", "judge experiments and rollouts, and act on them"},
                    SwitchTo(is_enabled)});
  flags.push_back({{"notify-slack-events", "", "", "LIST",
                    "what Slack gets: verdicts, requests, decisions, budgets (verdicts)"},
                   NotifiedTopicsTo(slack_topics)});
  flags.push_back({{"notify-webhook-events", "", "", "LIST",
                    "what the webhook gets, from the same list (verdicts)"},
                   NotifiedTopicsTo(webhook_topics)});
  return flags;
}

absl::Status ControllerCapability::Check() const {
  controller::Setup unused;
  return options.Apply(unused);
}

absl::Status ControllerCapability::Install(Host& host, const SharedParts& shared,
                                           const policy::Watcher* watcher) const {
  InstallNotifier(host, {"slack", controller::SlackChannel(options.slack_url), slack_topics,
                         watcher, host.lease_ttl});
  InstallNotifier(
      host, {"webhook", controller::WebhookChannel(options.webhook_url, options.webhook_secret),
             webhook_topics, watcher, host.lease_ttl});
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
  std::erase_if(setup.channels, [this](const auto& channel) {
    return !(channel.first == "slack" ? slack_topics : webhook_topics).contains("verdicts");
  });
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
