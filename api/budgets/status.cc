#include "api/budgets/status.h"

#include <absl/strings/str_format.h>

namespace api {
namespace {

// A double would lose nano-dollars of large sums.
std::string ExactDollars(std::int64_t nanos) {
  std::string text =
      absl::StrFormat("%d.%09d", nanos / engine::kNanosPerDollar, nanos % engine::kNanosPerDollar);
  const std::size_t last = text.find_last_not_of('0');
  return text.substr(0, text[last] == '.' ? last : last + 1);
}

}  // namespace

void WriteBudgetStatus(const BudgetRule& rule, const std::string& key,
                       const engine::BudgetCounter& counter, engine::Timestamp now,
                       JsonWriter& json) {
  json.BeginObject().Key("budget").String(rule.name).Key("scope").String(rule.scope);
  json.Key("key").String(key).Key("window").String(rule.window_name);
  if (!rule.period.empty()) {
    json.Key("period").String(rule.period);
  }
  json.Key("action").String(rule.enforces ? "enforce" : "warn");
  if (rule.limit.nano_usd > 0) {
    json.Key("limitUSD").Raw(ExactDollars(rule.limit.nano_usd));
  }
  if (rule.limit.tokens > 0) {
    json.Key("limitTokens").Int(rule.limit.tokens);
  }
  const engine::Spend spent = counter.Spent();
  json.Key("spentUSD").Raw(ExactDollars(spent.nano_usd)).Key("spentTokens").Int(spent.tokens);
  json.Key("alertAt").Raw(rule.alerts_json);
  json.Key("resetAt").String(
      engine::FormatTimestamp(rule.window.ResetAt(counter, rule.limit, now)));
  if (counter.reservations > 0) {
    json.Key("reservedUSD").Raw(ExactDollars(counter.reserved.nano_usd));
    json.Key("reservedTokens").Int(counter.reserved.tokens);
  }
  json.EndObject();
}

}  // namespace api
