#include "api/control/tokens/workload_rules.h"

#include <re2/re2.h>

#include "api/policy/messages.h"
#include "engine/base/guard.h"

namespace api {
namespace {

// The policy has checked that the braces are balanced.
std::optional<std::string> ExpandSubject(std::string_view rest, const JsonObject& claims) {
  std::string subject;
  for (std::size_t open = rest.find('{'); open != std::string_view::npos; open = rest.find('{')) {
    const std::size_t close = rest.find('}');
    const std::string value =
        ScalarClaim(claims, rest.substr(open + 1, close - open - 1)).value_or("");
    if (value.empty() || policy::Printable(value) != value) {
      return std::nullopt;
    }
    subject.append(rest.substr(0, open)).append(value);
    rest.remove_prefix(close + 1);
  }
  return subject.append(rest);
}

}  // namespace

bool MatchesClaimPattern(std::string_view pattern, const std::string& text) {
  if (pattern.find_first_of("*?[\\") == std::string_view::npos) {
    return pattern == text;
  }
  std::string expression = "(?s)";
  std::ptrdiff_t slashes = 0;
  bool in_class = false;
  for (std::size_t i = 0; i < pattern.size(); ++i) {
    const char c = pattern[i];
    if (c == (in_class ? ']' : '[')) {
      in_class = !in_class;
      expression += c;
    } else if (in_class && (c == '^' || c == '-')) {
      expression += c;
    } else if (!in_class && (c == '*' || c == '?')) {
      expression += c == '*' ? ".*" : ".";
    } else {
      const std::string literal(pattern.substr(c == '\\' ? ++i : i, 1));
      slashes += !in_class && literal == "/" ? 1 : 0;
      expression += RE2::QuoteMeta(literal);
    }
  }
  // If the literals account for all slashes, no wildcard has matched one.
  return GUARD("workload.slashes", std::ranges::count(text, '/') == slashes) &&
         RE2::FullMatch(text, RE2(expression, RE2::Quiet));
}

std::optional<std::string> ScalarClaim(const JsonObject& claims, std::string_view name) {
  const JsonValue* value = Present(claims, name);
  if (value == nullptr || value->is_structured()) {
    return std::nullopt;
  }
  return value->is_string() ? std::string(ViewOf(*value)) : CanonicalJson(*value);
}

std::optional<WorkloadMatch> MatchWorkload(const policy::Policy& policy, std::string_view issuer,
                                           const JsonObject& claims) {
  const auto holds = [&claims](const boost::json::key_value_pair& match) {
    const std::optional<std::string> claim = ScalarClaim(claims, match.key());
    return claim && MatchesClaimPattern(TextAt(match.value(), ""), *claim);
  };
  for (const JsonValue& rule : policy.workload_rules) {
    if (GUARD("workload.issuer", TextAt(rule, "issuer") == issuer) &&
        GUARD("workload.match", std::ranges::all_of(MapAt(rule, "match"), holds))) {
      if (auto subject = ExpandSubject(TextAt(rule, "subject"), claims)) {
        return WorkloadMatch{&rule, *std::move(subject)};
      }
    }
  }
  return std::nullopt;
}

}  // namespace api
