#include "api/main/variables.h"

#include <algorithm>
#include <filesystem>
#include <utility>
#include <vector>

#include <absl/strings/str_format.h>
#include <unistd.h>

#include "api/common/nearest.h"
#include "engine/base/guard.h"

namespace api {
namespace {

// Of the operator's client, the build, its tests and its benchmarks.
constexpr std::string_view kOthers[] = {"HALO_BENCH_ROWS",   "HALO_CLICKHOUSE_PASSWORD",
                                        "HALO_CRASH_ROUNDS", "HALO_JOBS",
                                        "HALO_MUTANT",       "HALO_SEED",
                                        "HALO_SERVER",       "HALO_PROCESS_TEST_PARENT",
                                        "HALO_SOURCE_ROOT",  "HALO_SESSION",
                                        "HALO_CREDENTIAL",   "HALO_TOKEN",
                                        "HALO_CONTEXT",      "HALO_TENANT"};
constexpr std::string_view kOthersPrefix = "HALO_TEST_";

// `HALO_SERVICE_HOST`, `HALO_SERVER_PORT_8080_TCP_ADDR`, ...: where a service of that name is.
bool IsServiceLink(std::string_view name, std::string_view value) {
  const bool is_service =
      name.ends_with("_SERVICE_HOST") || name.find("_SERVICE_PORT") != std::string_view::npos;
  const bool is_link =
      value.starts_with("tcp://") || value.starts_with("udp://") || value.starts_with("sctp://");
  const bool is_part = name.find("_TCP") != std::string_view::npos ||
                       name.find("_UDP") != std::string_view::npos ||
                       name.find("_SCTP") != std::string_view::npos;
  return is_service || (name.find("_PORT") != std::string_view::npos && (is_link || is_part));
}

bool IsOfOthers(std::string_view name, std::string_view value) {
  return value.empty() || !name.starts_with("HALO_") || name.starts_with(kOthersPrefix) ||
         name.starts_with("HALO_SHADOW_") ||
         std::ranges::find(kOthers, name) != std::end(kOthers) || IsServiceLink(name, value);
}

// This searches the text, so that the parser gets to report what else is wrong with the file.
bool IsAuditSecret(const std::string& name, const Environment& environment,
                   const Environment& flags) {
  const auto flag = flags.find("audit-config");
  const auto variable = environment.find("HALO_AUDIT_CONFIG");
  if (flag == flags.end() && variable == environment.end()) {
    return false;
  }
  const std::string& path = (flag == flags.end() ? variable : flag)->second;
  // A pipe can be read only once, so it gets the benefit of the doubt.
  std::error_code error;
  return std::filesystem::is_fifo(path, error) ||
         ReadFile(path).value_or("").find('"' + name + '"') != std::string::npos;
}

}  // namespace

Environment ReadEnvironment() {
  Environment environment;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view text = *entry;
    const std::size_t equals = text.find('=');
    if (equals != std::string_view::npos) {
      environment.emplace(text.substr(0, equals), text.substr(equals + 1));
    }
  }
  return environment;
}

std::string VariableName(std::string_view prefix, std::string_view flag_or_key) {
  std::string upper(prefix);
  for (const char c : flag_or_key) {
    const bool is_lower = c >= 'a' && c <= 'z';
    upper.push_back(is_lower ? static_cast<char>(c - 'a' + 'A') : (c == '-' || c == '.') ? '_' : c);
  }
  return upper;
}

absl::Status CheckVariables(const Environment& environment, const Environment& flags) {
  std::vector<std::string> known;
  for (const Setting& setting : AllSettings()) {
    if (!setting.flag.empty()) {
      known.push_back(VariableName("HALO_", setting.flag));
    }
    if (setting.alias.size() > 1) {
      known.push_back(VariableName("HALO_", setting.alias));
    }
  }
  for (const auto& [name, value] : environment) {
    const bool is_known = std::ranges::find(known, name) != known.end();
    if (!GUARD("settings.variables", is_known || IsOfOthers(name, value)) &&
        !IsAuditSecret(name, environment, flags)) {
      const auto closest = std::ranges::min_element(
          known, {}, [&](const std::string& other) { return EditDistance(name, other); });
      return absl::FailedPreconditionError(
          absl::StrFormat("%s is not a setting; did you mean %s?", name, *closest));
    }
  }
  return absl::OkStatus();
}

Environment WithoutServiceLinks(Environment environment) {
  std::erase_if(environment, [](const auto& variable) {
    return IsServiceLink(variable.first, variable.second);
  });
  return environment;
}

}  // namespace api
