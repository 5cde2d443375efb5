#include "api/control/budgets/rule.h"

#include "engine/base/bytes.h"
#include "engine/base/check.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/sha256.h"

namespace api {
namespace {

constexpr std::size_t kMaxBucketsInBatch = 250'000;
// No window reaches back this far.
constexpr std::int64_t kOldestUsageMicros = std::chrono::days(95) / std::chrono::microseconds(1);

bool IsZeroLimit(const JsonValue& budget, const char* field) {
  return ValueAt(budget, field).is_number() && NumberAt(budget, field) == 0;
}

// A key that is too long for the store would fail every batch that has it.
std::string GroupCounterKey(std::string_view group) {
  const std::string key = "group:" + std::string(group);
  return key.size() <= engine::kMaxBudgetNameBytes
             ? key
             : "group:sha256:" + engine::ToHex(engine::Sha256Of(group));
}

BudgetRule ParseBudgetRule(const JsonValue& budget) {
  const auto text = [&budget](const char* field) { return TextAt(budget, field); };
  const auto window = BudgetWindow::Parse(text("window"), text("period"));
  ENGINE_CHECK(window.has_value());
  const JsonArray& alerts = ListAt(budget, "alertAt");
  const bool has_zero_limit = IsZeroLimit(budget, "limitUSD") || IsZeroLimit(budget, "limitTokens");
  BudgetRule rule{.name = text("name"),
                  .scope = text("scope"),
                  .groups = {},
                  .rings = policy::NameSetAt(budget, "rings"),
                  .window = *window,
                  .window_name = text("window"),
                  .period = text("window") == "rolling" ? text("period") : "",
                  .limit = SpendOf(ValueAt(budget, "limitUSD"), ValueAt(budget, "limitTokens")),
                  .is_closed = GUARD_AGAINST("budgets.zero", has_zero_limit),
                  .enforces = text("action") == "enforce",
                  .alerts_json = alerts.empty() ? "[0.8]" : CanonicalJson(alerts)};
  for (const JsonValue& alert : alerts) {
    const double share = NumberAt(alert, "");
    rule.first_alert = &alert == &alerts.front() ? share : std::min(rule.first_alert, share);
  }
  // A tiny limit must not be rounded to no limit.
  if (rule.limit.nano_usd == 0 && NumberAt(budget, "limitUSD") > 0) {
    rule.limit.nano_usd = 1;
  }
  for (const std::string& group : NamesAt(budget, "groups")) {
    rule.groups.emplace(group, rule.groups.size());
  }
  return rule;
}

}  // namespace

std::vector<std::string> BudgetRule::KeysFor(const Spender& spender) const {
  std::map<std::size_t, std::string_view> matches;
  for (const std::string& group : spender.groups) {
    if (const auto found = groups.find(group); found != groups.end()) {
      matches.emplace(found->second, group);
    }
  }
  std::vector<std::string> keys;
  if ((!rings.empty() && !rings.contains(spender.ring)) || (!groups.empty() && matches.empty())) {
    return keys;
  }
  if (scope == "org") {
    keys.emplace_back("org");
  } else if (scope == "ring" && !spender.ring.empty()) {
    keys.push_back("ring:" + spender.ring);
  } else if (scope == "user" && !spender.user.empty()) {
    keys.push_back("user:" + spender.user);
  } else if (scope == "group" && !spender.user.empty()) {
    for (const auto& [position, group] : matches) {
      keys.push_back(GroupCounterKey(group));
    }
  }
  return keys;
}

bool BudgetRule::HasKey(const std::string& key) const {
  if (scope == "org" || !key.starts_with(scope + ":")) {
    return scope == "org" && key == "org";
  }
  const std::string member = key.substr(scope.size() + 1);
  const auto has_key = [&key](const auto& group) { return GroupCounterKey(group.first) == key; };
  return !member.empty() &&
         (scope != "group" || groups.contains(member) || std::ranges::any_of(groups, has_key)) &&
         (scope != "ring" || rings.empty() || rings.contains(member));
}

double BudgetRule::UsedShare(engine::Spend spent) const {
  const auto share = [](std::int64_t part, std::int64_t whole) {
    return whole > 0 ? static_cast<double>(part) / static_cast<double>(whole) : 0;
  };
  return is_closed
             ? 1
             : std::max(share(spent.nano_usd, limit.nano_usd), share(spent.tokens, limit.tokens));
}

std::vector<std::string> BudgetRule::StandingKeys(const policy::Policy& policy) const {
  std::vector<std::string> keys;
  if (scope == "org") {
    keys.emplace_back("org");
  } else if (scope == "group") {
    for (const auto& [group, position] : groups) {
      keys.push_back(GroupCounterKey(group));
    }
  } else if (scope == "ring" && rings.empty()) {
    for (const policy::Ring& ring : policy.rings) {
      keys.push_back("ring:" + ring.name);
    }
  } else if (scope == "ring") {
    for (const std::string& ring : rings) {
      keys.push_back("ring:" + ring);
    }
  }
  return keys;
}

BudgetRules BudgetRulesOf(const policy::Policy& policy) {
  BudgetRules rules;
  if (!policy.gateway) {
    return rules;
  }
  for (const JsonValue& budget : ListAt(policy.gateway->json, "budgets")) {
    rules.push_back(ParseBudgetRule(budget));
    if (rules.back().is_closed) {
      engine::Log(engine::Severity::kWarning, "a budget has a limit of 0; see halo policy check",
                  {{"budget", rules.back().name}});
    }
  }
  return rules;
}

absl::StatusOr<engine::BudgetBatch> BatchOfUsage(const BudgetRules& rules,
                                                 const UsageReport& report, engine::Timestamp now) {
  engine::BudgetBatch batch{report.batch, {}, report.reservations};
  for (const BudgetRule& rule : rules) {
    std::map<std::pair<std::string, engine::Timestamp>, engine::Spend> sums;
    for (const UsageRecord& record : report.records) {
      const engine::Timestamp at = std::min(record.at.value_or(now), now);
      if (record.spent == engine::Spend() || at.micros < now.micros - kOldestUsageMicros) {
        continue;
      }
      for (std::string& key : rule.KeysFor(record.spender)) {
        sums[{std::move(key), rule.window.BucketOf(at)}] += record.spent;
      }
      if (batch.increments.size() + sums.size() > kMaxBucketsInBatch) {
        return absl::InvalidArgumentError(
            "the batch changes more than 250000 buckets; send fewer records");
      }
    }
    for (const auto& [place, sum] : sums) {
      const auto& [key, start] = place;
      batch.increments.push_back({rule.name, key, start, rule.window.ExpiryOf(start), sum});
    }
  }
  return batch;
}

}  // namespace api
