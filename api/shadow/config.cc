#include "api/shadow/config.h"

#include <algorithm>
#include <charconv>

#include <absl/strings/str_format.h>

#include "api/common/version.h"
#include "api/dispatch/flag.h"
#include "api/http/host_and_port.h"
#include "api/identity/secrets.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"

namespace api::shadow {
namespace {

struct ShadowCommand {
  std::string_view name;
  Config::Command bit;
  const char* summary;
  const char* footer;
};
constexpr ShadowCommand kShadowCommands[] = {
    {"serve", Config::kServe, "accept and replay mirrored requests (the default)",
     "HALO_SHADOW_TOKEN must hold the token that gateways send.\n"
     "example: halo-shadow serve --policy policy.json --pair-key-file pair.key"},
    {"export-pairs", Config::kExportPairs, "print the pairs of a database as they are stored",
     "example: halo-shadow export-pairs --database-url-file url.txt"},
    {"decrypt-pairs", Config::kDecryptPairs, "print the pairs of FILE or standard input unsealed",
     "Repeat --pair-key-file to give several keys.\n"
     "example: halo-shadow decrypt-pairs --pair-key-file pair.key pairs.jsonl"},
};

struct ShadowFlag {
  std::string name;
  std::string variable;  // It follows HALO_SHADOW_, and is empty if the flag has none.
  std::string value;     // Empty for a switch.
  std::string help;
  Flag::Setter set;
  unsigned commands = Config::kServe;
  bool is_given = false;
};

Flag::Setter DollarsTo(double& out, bool allows_zero) {
  return [&out, allows_zero](std::string_view text) {
    const auto [end, error] = std::from_chars(text.begin(), text.end(), out);
    const bool fits = (allows_zero ? out >= 0 : out > 0) && out <= 1e9;
    return error == std::errc() && end == text.end() && fits
               ? absl::OkStatus()
               : absl::InvalidArgumentError(absl::StrFormat("must be a number %s 0 and at most 1e9",
                                                            allows_zero ? ">=" : ">"));
  };
}

std::vector<ShadowFlag> ShadowFlags(Config& config, const Variables& variables) {
  constexpr unsigned kWithDatabase = Config::kServe | Config::kExportPairs;
  const auto add_key = [&config](const std::string& path) {
    // An unset shell variable must not switch sealing off.
    return path.empty() ? absl::InvalidArgumentError("must name a file") : config.keys.Add(path);
  };
  const auto read_headers = [&config, &variables](const std::string& path) {
    const auto headers = path.empty() ? UpstreamHeaders() : ReadUpstreamHeaders(path, variables);
    config.upstream_headers = headers.value_or(UpstreamHeaders());
    return headers.ok() ? absl::OkStatus()
                        : absl::FailedPreconditionError(headers.status().message());
  };
  return {
      {"listen", "LISTEN", "HOST:PORT", "the address for jobs and probes (127.0.0.1:8090)",
       TextTo(config.listen)},
      {"metrics-listen", "METRICS_LISTEN", "HOST:PORT", "serve /metrics here without the token",
       TextTo(config.metrics_listen)},
      {"policy", "POLICY", "PATH", "a compiled snapshot or a policy directory (required)",
       TextTo(config.policy)},
      {"out", "OUT", "FILE", "the pair file, without a database (pairs.jsonl)", TextTo(config.out)},
      {"pair-key-file", "PAIR_KEY_FILE", "FILE", "the key of sealed pairs: 32 bytes in base64",
       add_key, Config::kServe | Config::kDecryptPairs},
      {"upstream-headers", "UPSTREAM_HEADERS", "FILE", "the headers of each upstream, in YAML",
       read_headers},
      {"database-url-file", "DATABASE_URL_FILE", "FILE", "a file with the Postgres URL",
       TextTo(config.database_url_file), kWithDatabase},
      {"auto-migrate", "", "", "apply pending migrations at start", SwitchTo(config.auto_migrate)},
      {"database-insecure-tls", "", "", "allow a remote database without sslmode=verify-full",
       SwitchTo(config.database_insecure_tls), kWithDatabase},
      {"budget-scope", "BUDGET_SCOPE", "NAME", "the budget that workers share (default)",
       TextTo(config.budget_scope)},
      {"queue", "", "N", "how many jobs may wait (64)", IntegerIn(config.queue, 1, 100'000)},
      {"workers", "", "N", "how many jobs run at once (4)", IntegerIn(config.workers, 1, 256)},
      {"retention", "", "DURATION", "how long pairs are kept; 0 is for ever (720h)",
       DurationIn(config.retention, "0")},
      {"confirm-time", "CONFIRM_TIME", "TIME", kConfirmTimeHelp,
       ConfirmedTimeTo(config.confirmed_time)},
      {"budget-usd", "", "USD", "the cap on spend (50)", DollarsTo(config.budget_usd, false)},
      {"price-in", "", "USD", "for a million input tokens, if the policy has no price (3)",
       DollarsTo(config.prices.input, true)},
      {"price-out", "", "USD", "for a million output tokens, likewise (15)",
       DollarsTo(config.prices.output, true)},
      {"allow-plaintext-pairs", "", "", "accept unsealed rows although a key is given",
       SwitchTo(config.allow_plaintext), Config::kDecryptPairs},
  };
}

// tools/from_help.py makes the manual page from this layout. `command` is null for the program.
std::string ShadowHelp(const ShadowCommand* command, const std::vector<ShadowFlag>& flags) {
  std::string text =
      command == nullptr
          ? "Halo: replay mirrored model requests to a control and a candidate\n"
            "Usage: halo-shadow [SUBCOMMAND] [OPTIONS]"
          : absl::StrFormat("%s\nUsage: halo-shadow %s [OPTIONS]%s", command->summary,
                            command->name, command->bit == Config::kDecryptPairs ? " [FILE]" : "");
  const auto add = [&text](std::string_view name, std::string_view help) {
    absl::StrAppendFormat(&text, "  %-28s%s\n", name, help);
  };
  text += "\n\nOptions:\n";
  add("-h,--help", "print this help");
  add("--version", "print the version");
  for (const ShadowFlag& flag : flags) {
    add("--" + flag.name + " " + flag.value,
        flag.help + (flag.variable.empty() ? "" : " [HALO_SHADOW_" + flag.variable + "]"));
  }
  if (command == nullptr) {
    text += "\nSubcommands:\n";
    for (const ShadowCommand& each : kShadowCommands) {
      add(each.name, each.summary);
    }
  }
  return text + "\nFlags take one dash or two.\n" +
         (command == nullptr ? kShadowCommands : command)->footer;
}

absl::Status SetFlag(ShadowFlag& flag, const std::string& source, const std::string& value) {
  flag.is_given = true;
  const absl::Status status = flag.set(value);
  return absl::IsInvalidArgument(status)
             ? absl::InvalidArgumentError(source + " " + engine::MessageOf(status))
             : status;
}

absl::Status ReadWords(std::span<const std::string> args, const ShadowCommand* command,
                       std::vector<ShadowFlag>& flags, Config& config) {
  bool takes_file = config.command == Config::kDecryptPairs;
  bool takes_flags = true;
  for (std::size_t i = 0; i < args.size() && config.message.empty(); ++i) {
    const std::string& word = args[i];
    if (!takes_flags || word.size() < 2 || word[0] != '-') {
      if (!std::exchange(takes_file, false)) {
        return absl::InvalidArgumentError("unexpected argument " + word + "; see --help");
      }
      config.input = word;
      continue;
    }
    const std::string typed = word.substr(0, word.find('='));
    const std::string name = typed.substr(word[1] == '-' ? 2 : 1);
    const auto flag = std::ranges::find(flags, name, &ShadowFlag::name);
    if (word == "--") {
      takes_flags = false;
    } else if (name == "h" || name == "help") {
      config.message = ShadowHelp(command, flags);
    } else if (name == "version") {
      config.message =
          absl::StrFormat("halo-shadow %s (commit %s, %s)", kVersion, kCommit, kBuildTime);
    } else if (flag == flags.end()) {
      return absl::InvalidArgumentError("unknown flag " + typed + "; see --help");
    } else if (typed != word) {
      RETURN_IF_ERROR(SetFlag(*flag, typed, word.substr(typed.size() + 1)));
    } else if (flag->value.empty()) {
      RETURN_IF_ERROR(SetFlag(*flag, typed, "true"));
    } else if (++i < args.size()) {
      RETURN_IF_ERROR(SetFlag(*flag, typed, args[i]));
    } else {
      return absl::InvalidArgumentError(typed + " needs a value");
    }
  }
  return absl::OkStatus();
}

std::string ShadowVariable(const Variables& variables, const std::string& name) {
  const char* value = name.empty() ? nullptr : variables(("HALO_SHADOW_" + name).c_str());
  return std::string(engine::Trim(value == nullptr ? "" : value, " \t\r\n"));
}

absl::Status CheckServe(const Config& config, const Variables& variables) {
  const std::pair<bool, const char*> faults[] = {
      {!ShadowVariable(variables, "AUTH_HEADER").empty(),
       "HALO_SHADOW_AUTH_HEADER would go to every upstream; use --upstream-headers instead"},
      {ShadowVariable(variables, "TOKEN").empty(), "HALO_SHADOW_TOKEN is required"},
      {config.policy.empty(), "--policy or HALO_SHADOW_POLICY is required"},
      {!SplitHostAndPort(config.listen), "--listen must be HOST:PORT"},
      {!config.metrics_listen.empty() && !SplitHostAndPort(config.metrics_listen),
       "--metrics-listen must be HOST:PORT"},
      {config.out.empty() && config.database_url_file.empty(), "--out must name a file"},
      {config.budget_scope.empty() || config.budget_scope.size() > 256,
       "--budget-scope must have 1 to 256 bytes"},
  };
  for (const auto& [is_wrong, message] : faults) {
    if (is_wrong) {
      return absl::InvalidArgumentError(message);
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Config> ReadConfig(std::span<const std::string> args, const Variables& variables) {
  Config config;
  const ShadowCommand* command = nullptr;
  for (const ShadowCommand& each : kShadowCommands) {
    if (!args.empty() && args.front() == each.name) {
      command = &each;
      config.command = each.bit;
    }
  }
  std::vector<ShadowFlag> flags = ShadowFlags(config, variables);
  std::erase_if(flags,
                [&](const ShadowFlag& flag) { return (flag.commands & config.command) == 0; });
  RETURN_IF_ERROR(ReadWords(args.subspan(command == nullptr ? 0 : 1), command, flags, config));
  if (!config.message.empty()) {
    return config;
  }
  for (ShadowFlag& flag : flags) {
    const std::string value = ShadowVariable(variables, flag.variable);
    if (!flag.is_given && !value.empty()) {
      RETURN_IF_ERROR(SetFlag(flag, "HALO_SHADOW_" + flag.variable, value));
    }
  }
  if (config.command == Config::kServe) {
    RETURN_IF_ERROR(CheckServe(config, variables));
    config.token_hash = TokenHash(ShadowVariable(variables, "TOKEN"));
  } else if (config.command == Config::kExportPairs && config.database_url_file.empty()) {
    return absl::InvalidArgumentError("--database-url-file is required");
  }
  return config;
}

}  // namespace api::shadow
