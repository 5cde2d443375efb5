#include "tests/control_plane/controller/site.h"

namespace plane {

void Site::SetUp() {
  Plane::SetUp();
  flags["controller"] = "";
  flags["interval"] = "1h";
  flags["clickhouse-url"] = clickhouse.url();
  flags["notify-slack-url-file"] = Write("slack-url", slack.url() + "\n");
  flags["notify-webhook-url-file"] = Write("hook-url", "\xEF\xBB\xBF " + webhook.url() + "\r\n");
  flags["notify-webhook-secret-file"] = Write("hook-key", kHookSecret + std::string("\n"));
}

// The servers go before their counterparts.
void Site::TearDown() {
  b() = {};
  a() = {};
}

void Site::UseForge() {
  forge.emplace(PathOf("forge"), PathOf("policy"));
  flags["policy-repo-dir"] = forge->Clone("clone");
}

std::vector<std::string> Site::Environment() const {
  return forge ? forge->Environment() : std::vector<std::string>();
}

void Site::StopA() {
  if (a().server != nullptr && a().server->process().Running()) {
    Must(a().server->Stop());
  }
}

int Site::RunTick(const std::vector<std::string>& env) {
  StopA();
  std::vector<std::string> variables = Environment();
  variables.insert(variables.end(), env.begin(), env.end());
  a() = StartAnother(variables);
  if (!Eventually([this] { return MetricOf(a(), "halo_controller_ticks_total") > 0; })) {
    throw std::runtime_error("no tick ended: " + a().server->process().Stderr());
  }
  return static_cast<int>(MetricOf(a(), "halo_controller_errors_total"));
}

support::ProcessOptions Site::ControllerCommand(const std::vector<std::string>& more) const {
  std::vector<std::string> argv = {support::Program("halo"), "controller", "run", "--data-dir",
                                   store->data_dir()};
  for (const auto& [name, value] : flags) {
    if (name.starts_with("policy-") || name.starts_with("clickhouse-") ||
        name.starts_with("notify-") || name == "verdicts-file") {
      argv.insert(argv.end(), {"--" + name, value});
    }
  }
  argv.insert(argv.end(), more.begin(), more.end());
  return {argv, Environment()};
}

support::Finished Site::RunOnce(const std::vector<std::string>& more) {
  StopA();
  support::ProcessOptions command = ControllerCommand(more);
  command.argv.emplace_back("--once");
  return Must(support::RunProcess(command, engine::Deadline::After(std::chrono::minutes(1))));
}

void Site::MakeWorse(const std::string& experiment, const std::string& source) {
  clickhouse.Set(experiment, kSiteGuardrail, source, WorseSamples());
}

void Site::MakeBetter(const std::string& experiment) {
  clickhouse.Set(experiment, kSiteGuardrail, "gateway", EqualSamples());
  clickhouse.Set(experiment, kSitePrimary, "cli", BetterSamples());
}

double Site::MetricOf(const Replica& replica, const std::string& series) {
  const std::string text = replica.Get("/metrics").body;
  const std::size_t at = text.find("\n" + series + " ");
  return at == std::string::npos ? -1 : std::stod(text.substr(at + 1 + series.size()));
}

Answer Site::Events() const {
  Answer events;
  api::JsonArray& list = events.json.emplace_array();
  for (const api::RequestPtr& request : webhook.requests()) {
    list.push_back(api::ParseJson(request->body()).value.value());
  }
  return events;
}

}  // namespace plane
