#include "api/control/tokens/workload_rules.h"

#include <span>

#include <absl/strings/str_format.h>
#include <re2/re2.h>

#include "api/identity/claim_path.h"
#include "api/policy/messages.h"
#include "engine/base/guard.h"

namespace api {
namespace {

constexpr std::size_t kMaxMismatchBytes = 2000;

// Returns a string, a number or a boolean as text, and nothing for any other value.
std::optional<std::string> ScalarClaimText(const JsonValue* value) {
  if (value == nullptr || value->is_null() || value->is_structured()) {
    return std::nullopt;
  }
  return value->is_string() ? std::string(ViewOf(*value)) : CanonicalJson(*value);
}

// The policy has checked that the braces are balanced.
std::optional<std::string> ExpandSubject(std::string_view rest, const JsonObject& claims) {
  std::string subject;
  for (std::size_t open = rest.find('{'); open != std::string_view::npos; open = rest.find('{')) {
    const std::size_t close = rest.find('}');
    const std::string value =
        ScalarClaimText(ClaimAt(claims, rest.substr(open + 1, close - open - 1))).value_or("");
    if (value.empty() || policy::Printable(value) != value) {
      return std::nullopt;
    }
    subject.append(rest.substr(0, open)).append(value);
    rest.remove_prefix(close + 1);
  }
  return subject.append(rest);
}

// Is compiled once for all items of a list. In the text and the expression, a NUL stands for each
// `/`, because no class of a pattern can hold a NUL.
class ClaimPattern {
 public:
  explicit ClaimPattern(std::string_view pattern) : pattern_(pattern) {
    if (pattern.find_first_of("*?[\\") != std::string_view::npos) {
      expression_.emplace(Expression(), RE2::Quiet);
    }
  }

  bool Matches(std::string text) const {
    if (!expression_) {
      return pattern_ == text;
    }
    const bool has_nul = text.find('\0') != std::string::npos;
    std::ranges::replace(text, '/', kSlash);
    return !has_nul && RE2::FullMatch(text, *expression_);
  }

 private:
  static constexpr char kSlash = '\0';

  std::string Expression() const {
    std::string expression = "(?s)";
    bool in_class = false;
    for (std::size_t i = 0; i < pattern_.size(); ++i) {
      const char c = pattern_[i];
      if (!in_class && (pattern_.compare(i, 2, "**") == 0 || pattern_.compare(i, 2, "[^") == 0)) {
        in_class = c == '[';
        expression += in_class ? R"([^\x00)" : ".*";
        ++i;
      } else if (c == (in_class ? ']' : '[')) {
        in_class = !in_class;
        expression += c;
      } else if (in_class && c == '-') {
        expression += c;
      } else if (!in_class && (c == '*' || c == '?')) {
        expression += c == '*' ? R"([^\x00]*)" : R"([^\x00])";
      } else {
        const char literal = pattern_[c == '\\' ? ++i : i];
        expression +=
            RE2::QuoteMeta(std::string(1, !in_class && literal == '/' ? kSlash : literal));
      }
    }
    return expression;
  }

  const std::string pattern_;
  std::optional<RE2> expression_;
};

std::string WhyRuleFails(const policy::WorkloadRule& rule, const JsonObject& claims) {
  for (const auto& match : rule.matches) {
    if (!MatchingClaim(claims, match)) {
      return policy::Quoted(match.claim) +
             (ClaimAt(claims, match.claim) == nullptr ? " is missing" : " does not match");
    }
  }
  return "a claim of its subject is missing, empty, a list, an object or not printable";
}

}  // namespace

std::optional<std::string> MatchingClaim(const JsonObject& claims,
                                         const policy::ClaimMatch& match) {
  const JsonValue* claim = ClaimAt(claims, match.claim);
  if (claim == nullptr) {
    return std::nullopt;
  }
  const ClaimPattern pattern(match.pattern);
  const JsonArray* list = claim->if_array();
  for (const JsonValue& item :
       list == nullptr ? std::span(claim, 1) : std::span(list->data(), list->size())) {
    if (auto text = ScalarClaimText(&item); text && pattern.Matches(*text)) {
      return text;
    }
  }
  return std::nullopt;
}

std::optional<WorkloadMatch> MatchWorkload(const policy::Policy& policy, std::string_view issuer,
                                           const JsonObject& claims) {
  const auto holds = [&claims](const policy::ClaimMatch& match) {
    return MatchingClaim(claims, match).has_value();
  };
  for (const policy::WorkloadRule& rule : policy.workloads.rules) {
    if (GUARD("workload.issuer", rule.issuer == issuer) &&
        GUARD("workload.match", std::ranges::all_of(rule.matches, holds))) {
      if (auto subject = ExpandSubject(rule.subject, claims)) {
        return WorkloadMatch{&rule, *std::move(subject)};
      }
    }
  }
  return std::nullopt;
}

std::string WhyNoWorkloadMatches(const policy::Policy& policy, std::string_view issuer,
                                 const JsonObject& claims) {
  std::string why;
  for (const policy::WorkloadRule& rule : policy.workloads.rules) {
    if (rule.issuer == issuer && why.size() < kMaxMismatchBytes) {
      absl::StrAppendFormat(&why, "%srule %s: %s", why.empty() ? "" : "; ", rule.name,
                            WhyRuleFails(rule, claims));
    }
  }
  return why.empty() ? "the issuer has no rule in force" : why;
}

}  // namespace api
