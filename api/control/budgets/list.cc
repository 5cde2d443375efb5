// GET /api/v1/budgets.

#include <algorithm>

#include "api/control/budgets/service.h"
#include "api/control/budgets/status.h"
#include "api/dispatch/listing.h"
#include "engine/base/status_message.h"

namespace api {
namespace {

struct ListedCounter {
  const BudgetTally* tally;
  std::string key;
  engine::Spend spent;
  double used = 0;

  // Returns nothing if the sort does not depend on the counter.
  std::optional<std::int64_t> RankBy(std::string_view sort) const {
    if (sort == "used") {
      return static_cast<std::int64_t>(std::min(used, 1e9) * 1e9);
    }
    return sort == "policy" ? std::nullopt
                            : std::optional(sort == "usd" ? spent.nano_usd : spent.tokens);
  }
  std::string_view Use() const {
    return used >= 1 ? "full" : used >= tally->rule().first_alert ? "near" : "";
  }
  void Write(engine::Timestamp now, JsonWriter& json) const {
    WriteBudgetStatus(tally->rule(), key, tally->Counter(key), now, StatusReader::kPerson, json);
  }
};

// The result is sorted by key.
std::vector<ListedCounter> CountersToList(const BudgetTally& tally, const policy::Policy& policy) {
  const BudgetRule& rule = tally.rule();
  std::map<std::string, bool> is_standing;
  for (std::string& key : tally.Keys()) {
    is_standing.emplace_hint(is_standing.end(), std::move(key), false);
  }
  for (const std::string& key : rule.StandingKeys(policy)) {
    is_standing[key] = true;
  }
  std::vector<ListedCounter> listed;
  for (const auto& [key, stands] : is_standing) {
    const engine::BudgetCounter counter = tally.Counter(key);
    const bool is_shown = stands || !counter.buckets.empty() || counter.reservations > 0;
    // The store may still hold counters of an earlier policy.
    if (is_shown && rule.HasKey(key) && (tally.key().empty() || key == tally.key())) {
      listed.push_back({&tally, key, counter.Spent(), rule.UsedShare(counter.Spent())});
    }
  }
  return listed;
}

void WriteBudgetTotal(const BudgetRule& rule, const std::vector<ListedCounter>& counters,
                      engine::Timestamp now, JsonWriter& json) {
  json.BeginObject().Key("budget").String(rule.name).Key("counters").Uint(counters.size());
  for (const std::string_view use : {"full", "near"}) {
    json.Key(use).Int(std::ranges::count(counters, use, &ListedCounter::Use));
  }
  if (!counters.empty()) {
    std::ranges::max_element(counters, {}, &ListedCounter::used)->Write(now, json.Key("fullest"));
  }
  json.EndObject();
}

}  // namespace

absl::StatusOr<Response> BudgetService::List(const Call& call, const BudgetRules& rules) {
  const auto only_budget = QueryValue(*call.request, "budget");
  const std::string only_key(QueryValue(*call.request, "key").value_or(""));
  Listing listing(*call.request, {"policy", "used", "usd", "tokens"});
  const auto only_use = listing.Filter("use", {"full", "near"});
  if (!listing.status().ok()) {
    return ControlError(400, engine::MessageOf(listing.status()));
  }
  listing.ShowAllUnlessAsked();
  ASSIGN_OR_RETURN(const engine::Timestamp now, store_->Now(call.request->deadline()));
  std::vector<BudgetTally> tallies;
  for (const BudgetRule& rule : rules) {
    if (!only_budget || only_budget == rule.name) {
      tallies.emplace_back(rule, only_key, now);
    }
  }
  RETURN_IF_ERROR(BudgetTally::ReadTallies(*store_, tallies, call.request->deadline()));
  std::vector<std::vector<ListedCounter>> by_budget(tallies.size());
  std::vector<const ListedCounter*> matching;
  for (std::size_t i = 0; i < tallies.size(); ++i) {
    by_budget[i] = CountersToList(tallies[i], *call.policy.good);
    const BudgetRule& rule = tallies[i].rule();
    for (const ListedCounter& counter : by_budget[i]) {
      const std::string_view key = counter.key;
      if ((!only_use || only_use == counter.Use()) &&
          listing.Matches({key.substr(key.find(':') + 1)})) {
        listing.Add({counter.RankBy(listing.sort()).value_or(i), key, rule.name, matching.size()});
        matching.push_back(&counter);
      }
    }
  }
  std::string body;
  JsonWriter json(body);
  json.BeginObject().Key("budgets").BeginArray();
  for (const Listing::Row& row : listing.TakePage()) {
    matching[row.index]->Write(now, json);
  }
  json.EndArray().Key("at").String(engine::FormatTimestamp(now));
  if (listing.is_asked()) {
    listing.WritePlace(json);
    json.Key("totals").BeginArray();
    for (std::size_t i = 0; i < tallies.size(); ++i) {
      WriteBudgetTotal(tallies[i].rule(), by_budget[i], now, json);
    }
    json.EndArray();
  }
  json.EndObject();
  return JsonResponse(200, std::move(body));
}

}  // namespace api
