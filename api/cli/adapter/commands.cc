#include "api/cli/adapter/commands.h"

#include <algorithm>

#include <absl/strings/str_format.h>

#include "api/cli/adapter/program.h"
#include "api/cli/adapter/reaper.h"
#include "api/cli/adapter/runner.h"
#include "api/cli/core/terminal.h"
#include "api/common/flag.h"
#include "api/common/quoting.h"
#include "api/common/runner_lease.h"
#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"
#include "projections/statuses/keys.h"

namespace api::cli::adapter {
namespace {

constexpr char kCommandWords[] = "COMMAND";

struct RunFlags {
  ServerFlags server;
  std::string name;
  std::string kind;
  std::vector<std::string> command;
  std::uint64_t parallel = 8;
  std::string timeout = "5m";
  std::string backoff = "1s";
  std::string resync = "10m";
  std::optional<std::string> lease_ttl;
  std::string grace_period;
  std::optional<std::string> token_file;
  std::string listen;
  bool ignores_children = false;
};

absl::StatusOr<engine::Duration> DurationOfFlag(const char* flag, const std::string& text) {
  const std::optional<engine::Duration> parsed = ParseDaysOrDuration(text);
  if (!parsed || *parsed > std::chrono::days(365)) {
    return absl::InvalidArgumentError(
        absl::StrFormat("%s must be a positive duration of at most 365d, such as 30s", flag));
  }
  return *parsed;
}

absl::StatusOr<LeaseTimes> LeaseTimesOf(const RunFlags& flags) {
  std::optional<engine::Duration> ttl;
  std::optional<engine::Duration> grace;
  if (flags.lease_ttl) {
    ASSIGN_OR_RETURN(ttl, DurationOfFlag("--lease-ttl", *flags.lease_ttl));
  }
  if (!flags.grace_period.empty()) {
    ASSIGN_OR_RETURN(grace, DurationOfFlag("--grace-period", flags.grace_period));
  }
  if (ttl && (*ttl < std::chrono::seconds(1) || *ttl > kLongestLease)) {
    return absl::InvalidArgumentError("--lease-ttl must be from 1s to 1h");
  }
  const LeaseTimes times = LeaseTimes::Of(ttl, grace);
  if (times.grace_without_lease < times.grace) {
    const std::chrono::duration<double> left = times.grace_without_lease;
    engine::Log(
        engine::Severity::kWarning,
        absl::StrFormat("if this runner is killed or loses its lease, a command gets only "
                        "%gs of --grace-period; for all of it, --lease-ttl must be a minute "
                        "longer than that period, and can be at most 1h",
                        left.count()));
  }
  return times;
}

absl::StatusOr<Settings> SettingsOf(const RunFlags& flags) {
  Settings settings;
  ASSIGN_OR_RETURN(settings.timeout, DurationOfFlag("--timeout", flags.timeout));
  ASSIGN_OR_RETURN(settings.backoff, DurationOfFlag("--backoff", flags.backoff));
  ASSIGN_OR_RETURN(settings.resync, DurationOfFlag("--resync", flags.resync));
  ASSIGN_OR_RETURN(settings.lease_times, LeaseTimesOf(flags));
  // More commands would exceed the usual limit of 1,024 open files.
  if (flags.parallel < 1 || flags.parallel > 64) {
    return absl::InvalidArgumentError("--parallel must be from 1 to 64");
  }
  if (flags.name.empty() || flags.name.size() > projections::kMaxAdapterName ||
      !engine::IsUtf8(flags.name)) {
    return absl::InvalidArgumentError(
        absl::StrFormat("NAME must be UTF-8 of 1 to %d bytes", projections::kMaxAdapterName));
  }
  if (flags.command.empty()) {
    return absl::InvalidArgumentError("put the whole command after `--`");
  }
  RETURN_IF_ERROR(FindProgram(flags.command[0]).status());
  settings.adapter = flags.name;
  settings.command = flags.command;
  settings.parallel = flags.parallel;
  settings.ignores_children = flags.ignores_children;
  return settings;
}

// An open server needs no credential.
absl::StatusOr<ServerAccess> AccessTo(const ServerFlags& server, const std::string& adapter) {
  ServerFlags lenient = server;
  lenient.allows_http = true;
  if (!BaseUrl(server).ok() && BaseUrl(lenient).ok()) {
    return absl::FailedPreconditionError(
        "the token would travel in plain text; use an https URL, or pass --insecure-http if you "
        "trust the network");
  }
  ASSIGN_OR_RETURN(TransferRequest request, HasCredential(server) ? AuthorizedRequest(server, "")
                                                                  : AnonymousRequest(server, ""));
  request.headers.emplace_back(kAdapterHeader, PercentEncode(adapter));
  return ServerAccess{std::move(request), server.token_file};
}

// A runner that cannot report would repeat its commands for ever.
absl::Status CheckMayReport(resources::ResourceClient& client, const Settings& settings) {
  const std::vector<Grant> grants = GrantsOfCaller(client.Me());
  const bool is_another = std::ranges::any_of(grants, [&settings](const Grant& grant) {
    return !grant.adapter.empty() && grant.adapter != settings.adapter;
  });
  if (GUARD_AGAINST("adapter.may-report",
                    is_another || client.LacksRight(Access::kReport, settings.kind))) {
    return absl::PermissionDeniedError(
        absl::StrFormat("this credential cannot report on %s as \"%s\"; see `halo whoami`",
                        settings.kind.plural, settings.adapter));
  }
  return absl::OkStatus();
}

// Halo would remove the resources without waiting for `delete`, and the real things would stay.
absl::Status CheckRequired(const Settings& settings) {
  if (std::ranges::count(settings.kind.required_adapters, settings.adapter) == 0) {
    return absl::FailedPreconditionError(
        absl::StrFormat("the kind %s does not require this adapter, so no `delete` would run; add "
                        "\"%s\" to its required_adapters",
                        settings.kind.kind, settings.adapter));
  }
  return absl::OkStatus();
}

// Completes `settings` with the kind. Fails with kUnavailable if another attempt may succeed.
absl::Status Connect(const ServerFlags& server, const std::string& typed_kind,
                     resources::ResourceClient& client, Settings& settings) {
  // With a token that is refused, the checks below would pass unseen.
  if (server.token_file != nullptr) {
    const Answer answer =
        Connection(settings.server).Send("GET", "/api/hyperfleet/v1/resources?size=1");
    if (answer.is_temporary) {
      return absl::UnavailableError(Printable(answer.error));
    }
  }
  resources::ClientFlags client_flags;
  client_flags.server = server;
  RETURN_IF_ERROR(client.Open(client_flags));
  ASSIGN_OR_RETURN(const resources::Kind* kind, client.FindKind(typed_kind));
  settings.kind = *kind;
  settings.lease = RunnerLeaseName(settings.adapter, kind->plural);
  RETURN_IF_ERROR(CheckMayReport(client, settings));
  return CheckRequired(settings);
}

absl::Status RunAdapter(const RunFlags& flags, Format /*format*/, std::ostream& /*out*/) {
  LeaveOrphansToReaper();
  ASSIGN_OR_RETURN(Settings settings, SettingsOf(flags));
  ServerFlags server = flags.server;
  if (flags.token_file) {
    ASSIGN_OR_RETURN(server.token_file, TokenFile::Open(*flags.token_file));
  }
  ASSIGN_OR_RETURN(settings.server, AccessTo(server, settings.adapter));
  Monitor monitor(settings.counts);
  if (!flags.listen.empty()) {
    RETURN_IF_ERROR(monitor.Listen(flags.listen));
  }
  for (engine::Duration pause = resources::kFirstPause;;) {
    resources::ResourceClient client;
    absl::Status connected = Connect(server, flags.kind, client, settings);
    if (connected.ok()) {
      RunUntilStopped(settings, client, monitor);
    }
    // Without probes, only the exit tells that the runner has not started.
    if (flags.listen.empty() || !absl::IsUnavailable(connected)) {
      return connected;
    }
    engine::Log(engine::Severity::kWarning, "waiting for the server",
                {{"why", engine::MessageOf(connected)}});
    resources::BackOff(pause, engine::Deadline::Infinite());
  }
}

}  // namespace

void AddCommands(Command& halo) {
  const std::string example = "halo adapter run provisioner --kind Database -- ./provision.sh";
  Command& run =
      halo.AddCommand("adapter", "run a script as an adapter", example)
          .AddCommand("run", "run a command for each resource, and report the result", example);
  RunFlags& flags = BindRemote(run, RunAdapter);
  run.Add("NAME", &flags.name, "the adapter's name in its reports", {.required = true});
  run.Add("--kind", &flags.kind, "the kind of the resources", {.required = true});
  run.Add("--parallel", &flags.parallel, "how many commands run at once (8)");
  run.Add("--timeout", &flags.timeout, "how long a command may run (5m)");
  run.Add("--backoff", &flags.backoff, "the wait before the first retry, which then doubles (1s)");
  run.Add("--resync", &flags.resync, "the wait before a success is applied again (10m)");
  run.Add("--lease-ttl", &flags.lease_ttl,
          "how long the others wait for a dead runner (1m plus --grace-period)");
  run.Add("--grace-period", &flags.grace_period,
          "how long a command has between SIGTERM and SIGKILL (2.5s, or a sixth of a given "
          "--lease-ttl)");
  run.Add("--ignore-children", &flags.ignores_children,
          "run an owner's `delete` although its children are still there");
  run.Add("--token-file", &flags.token_file,
          "a file with the token, which you can replace while the runner works");
  run.Add("--insecure-http", &flags.server.allows_http,
          "allow an http URL of another machine, and so send the token in plain text");
  run.Add("--listen", &flags.listen, "HOST:PORT for /healthz, /readyz and /metrics");
  run.Add(kCommandWords, &flags.command, "the program and its arguments, after --",
          {.required = true});
}

void RestoreCommandWords(const Command& chosen, const std::vector<std::string>& words) {
  if (chosen.name != "run" || chosen.options.empty() ||
      chosen.options.back().names != kCommandWords) {
    return;
  }
  auto& command = *std::get<std::vector<std::string>*>(chosen.options.back().target);
  const auto mark = std::ranges::find(words, "--");
  const bool follows_mark = words.end() - mark > 1 && !command.empty() && mark[1] == command[0];
  command.assign(follows_mark ? mark + 1 : words.end(), words.end());
}

}  // namespace api::cli::adapter
