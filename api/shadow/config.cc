#include "api/shadow/config.h"

#include <algorithm>
#include <charconv>
#include <sstream>

#include <CLI/CLI.hpp>
#include <absl/strings/str_format.h>

#include "api/common/flag.h"
#include "api/common/version.h"
#include "api/http/host_and_port.h"
#include "api/identity/secrets.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"

namespace api::shadow {
namespace {

struct ShadowCommand {
  const char* name;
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
      {"pair-key-file", "PAIR_KEY_FILE", "FILE",
       "the key of sealed pairs: 32 bytes in base64 (required to serve)", add_key,
       Config::kServe | Config::kDecryptPairs},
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

void DeclareShadowCommand(CLI::App& app, const ShadowCommand& command,
                          const std::vector<ShadowFlag>& flags) {
  app.footer(std::string("Flags take one dash or two.\n") + command.footer);
  app.set_version_flag("--version", absl::StrFormat("halo-shadow %s (commit %s, %s)", kVersion,
                                                    kCommit, kBuildTime));
  for (const ShadowFlag& flag : flags) {
    if ((flag.commands & command.bit) == 0) {
      continue;
    }
    const std::string help =
        flag.help + (flag.variable.empty() ? "" : " [HALO_SHADOW_" + flag.variable + "]");
    if (flag.value.empty()) {
      app.add_flag("--" + flag.name, help);
    } else {
      app.add_option("--" + flag.name, help)->type_name(flag.value)->take_all();
    }
  }
}

// Returns the words as CLI11 needs them: in reverse, with two dashes before each flag, and with an
// empty value as a word of its own.
std::vector<std::string> ShadowWordsToParse(std::span<const std::string> args,
                                            const std::vector<ShadowFlag>& flags) {
  std::vector<std::string> words;
  bool is_value = false;
  bool has_flags = true;
  for (const std::string& word : args) {
    if (std::exchange(is_value, false) || !has_flags || word.size() <= 2 || word[0] != '-') {
      has_flags = has_flags && word != "--";
      words.push_back(word);
      continue;
    }
    const std::string name = word.substr(word[1] == '-' ? 2 : 1);
    const auto flag = std::ranges::find(flags, name, &ShadowFlag::name);
    is_value = flag != flags.end() && !flag->value.empty();
    words.push_back("--" + name);
    if (name.find('=') == name.size() - 1) {
      words.emplace_back();
    }
  }
  std::ranges::reverse(words);
  return words;
}

absl::Status ParseShadowWords(CLI::App& app, std::vector<std::string> words, Config& config) {
  try {
    app.parse(words);
  } catch (const CLI::Success& success) {
    std::ostringstream text;
    app.exit(success, text);
    config.message = engine::Trim(text.view(), "\n");
    return absl::OkStatus();
  } catch (const CLI::ParseError& error) {
    return absl::InvalidArgumentError(std::string(error.what()) + "; see --help");
  }
  // CLI11's own message would show the value of an unknown flag, which may be a secret.
  for (const std::string& word : app.remaining(/*recurse=*/true)) {
    if (word != "--") {
      const std::string name = word.substr(0, word.find('='));
      return absl::InvalidArgumentError(absl::StrFormat(
          "%s; see --help",
          name.starts_with('-') ? "unknown flag " + name : "unexpected argument `" + name + "`"));
    }
  }
  return absl::OkStatus();
}

std::string ShadowVariable(const Variables& variables, const std::string& name) {
  const char* value = name.empty() ? nullptr : variables(("HALO_SHADOW_" + name).c_str());
  return std::string(engine::Trim(value == nullptr ? "" : value, " \t\r\n"));
}

// A variable counts only if its flag is not given.
absl::Status SetShadowFlag(const ShadowFlag& flag, std::vector<std::string> values,
                           const Variables& variables) {
  std::string source = "--" + flag.name;
  if (std::string value = ShadowVariable(variables, flag.variable);
      values.empty() && !value.empty()) {
    source = "HALO_SHADOW_" + flag.variable;
    values.push_back(std::move(value));
  }
  for (const std::string& value : values) {
    const absl::Status status = flag.set(value);
    RETURN_IF_ERROR(absl::IsInvalidArgument(status)
                        ? absl::InvalidArgumentError(source + " " + engine::MessageOf(status))
                        : status);
  }
  return absl::OkStatus();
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
      {config.keys.id().empty(),
       "--pair-key-file is required, because pairs hold whole prompts; make the key with "
       "`openssl rand -base64 32 >pair.key`"},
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
  const std::vector<ShadowFlag> flags = ShadowFlags(config, variables);
  CLI::App app("Halo: replay mirrored model requests to a control and a candidate", "halo-shadow");
  app.allow_extras()->require_subcommand(0, 1);
  DeclareShadowCommand(app, kShadowCommands[0], flags);
  const CLI::App* chosen = &app;
  for (const ShadowCommand& each : kShadowCommands) {
    CLI::App* command = app.add_subcommand(each.name, each.summary);
    DeclareShadowCommand(*command, each, flags);
    if (each.bit == Config::kDecryptPairs) {
      command->add_option("FILE", config.input, "the pairs (standard input)")->type_name("");
    }
    if (!args.empty() && args.front() == each.name) {
      chosen = command;
      config.command = each.bit;
    }
  }
  RETURN_IF_ERROR(ParseShadowWords(app, ShadowWordsToParse(args, flags), config));
  if (!config.message.empty()) {
    return config;
  }
  if (chosen == &app && !app.get_subcommands().empty()) {
    return absl::InvalidArgumentError("the command must come before the flags");
  }
  for (const ShadowFlag& flag : flags) {
    if (const CLI::Option* option = chosen->get_option_no_throw("--" + flag.name)) {
      RETURN_IF_ERROR(SetShadowFlag(flag, option->results(), variables));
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
