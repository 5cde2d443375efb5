#include "api/control/budgets/status.h"

#include <algorithm>

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"

namespace api {

// A double would lose nano-dollars of large sums.
std::string ExactDollars(std::int64_t nanos) {
  std::string text =
      absl::StrFormat("%d.%09d", nanos / engine::kNanosPerDollar, nanos % engine::kNanosPerDollar);
  const std::size_t last = text.find_last_not_of('0');
  return text.substr(0, text[last] == '.' ? last : last + 1);
}

void WriteBudgetStatus(const BudgetRule& rule, const std::string& key,
                       const engine::BudgetCounter& counter, engine::Timestamp now,
                       StatusReader reader, JsonWriter& json) {
  json.BeginObject().Key("budget").String(rule.name).Key("scope").String(rule.scope);
  json.Key("key").String(key).Key("window").String(rule.window_name);
  WriteIfSet("period", rule.period, json);
  json.Key("action").String(rule.enforces ? "enforce" : "warn");
  engine::Spend limit = rule.is_closed ? engine::Spend() : rule.limit;
  engine::Spend spent = counter.Spent();
  // A gateway reads a limit of 0 as no limit, so it gets the smallest one, used up.
  if (GUARD_AGAINST("budgets.zero-for-gateways",
                    rule.is_closed && reader == StatusReader::kGateway)) {
    limit.nano_usd = 1;
    spent.nano_usd = std::max<std::int64_t>(spent.nano_usd, 1);
  }
  if (limit.nano_usd > 0 || rule.is_closed) {
    json.Key("limitUSD").Raw(ExactDollars(limit.nano_usd));
  }
  if (limit.tokens > 0) {
    json.Key("limitTokens").Int(limit.tokens);
  }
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
