#include "api/control/budgets/service.h"

#include "api/control/budgets/status.h"
#include "engine/base/logging.h"
#include "engine/base/random.h"
#include "engine/base/status_message.h"

namespace api {

BudgetService::BudgetService(Host& host, GatewayGate& gateways)
    : store_(host.store.engine().budgets()),
      gateways_(gateways),
      batches_(host, "halo_server_budget_batches_total", "Batches of usage, by outcome."),
      records_(host, "halo_server_budget_records_total", "Records in counted batches."),
      reservations_(host, "halo_server_budget_reservations_total", "Reservations, by outcome."),
      pruned_(host, "halo_server_budget_pruned_rows_total", "Expired rows that were removed."),
      errors_(host, "halo_server_budget_store_errors_total", "Failed calls to the budget store.") {
  errors_.Add({}, 0);
}

Response BudgetService::Serve(Handler handler, const Call& call) {
  if (call.policy.good == nullptr) {
    return PolicyNotLoaded();
  }
  absl::StatusOr<Response> response =
      store_ == nullptr ? absl::UnimplementedError("the store keeps no budgets")
      : call.request->deadline().HasPassed()
          ? absl::DeadlineExceededError("the request waited too long")
          : (this->*handler)(call, *RulesOf(call.policy.good));
  if (response.ok()) {
    return *std::move(response);
  }
  NoteFailure(response.status());
  return ControlError(503, "budget store unavailable").With("Retry-After", "1");
}

absl::StatusOr<Response> BudgetService::Check(const Call& call, const BudgetRules& rules) {
  BudgetCheck check;
  if (auto refusal = ReadBudgetCheck(*call.request, check)) {
    return *std::move(refusal);
  }
  const engine::Deadline deadline = call.request->deadline();
  ASSIGN_OR_RETURN(const engine::Timestamp now, store_->Now(deadline));
  std::vector<const BudgetRule*> owners;
  std::vector<engine::BudgetRange> ranges;
  std::vector<engine::BudgetRange> enforced;
  std::vector<std::size_t> closed;
  for (const BudgetRule& rule : rules) {
    for (const std::string& key : rule.KeysFor(check.spender)) {
      owners.push_back(&rule);
      ranges.push_back({rule.name, key, rule.window.From(now), rule.limit});
      if (rule.enforces && rule.is_closed) {
        closed.push_back(enforced.size());
      }
      if (rule.enforces) {
        enforced.push_back(ranges.back());
      }
    }
  }
  ASSIGN_OR_RETURN(auto found, store_->Read(ranges, deadline));
  std::string body;
  JsonWriter json(body);
  json.BeginObject().Key("budgets").BeginArray();
  bool is_exhausted = !closed.empty();
  for (std::size_t i = 0; i < ranges.size(); ++i) {
    const engine::BudgetCounter& counter = found[i][ranges[i].key];
    is_exhausted |= owners[i]->enforces && counter.Spent().Reaches(ranges[i].limit);
    WriteBudgetStatus(*owners[i], ranges[i].key, counter, now, StatusReader::kGateway, json);
  }
  json.EndArray();
  // Reserving comes last, so that a failed read leaves nothing reserved.
  if (check.reserve) {
    const engine::BudgetReservation wanted{
        .id = engine::NewUuidV7(now, engine::SystemRandom()),
        .counters = std::move(enforced),
        .amount = *check.reserve,
        .expires_at = {now.micros + check.ttl_seconds * 1'000'000}};
    ASSIGN_OR_RETURN(const JsonObject outcome, Reserve(wanted, std::move(closed), deadline));
    json.Key("reservation").Value(outcome);
  }
  json.EndObject();
  gateways_.CountLookup("budget", is_exhausted ? "exhausted" : "ok");
  return JsonResponse(200, std::move(body));
}

absl::StatusOr<JsonObject> BudgetService::Reserve(const engine::BudgetReservation& reservation,
                                                  std::vector<std::size_t> refusing,
                                                  engine::Deadline deadline) {
  if (refusing.empty()) {
    ASSIGN_OR_RETURN(refusing, store_->Reserve(reservation, deadline));
  }
  reservations_.Add({{"outcome", refusing.empty() ? "granted" : "refused"}});
  if (refusing.empty()) {
    return JsonObject{{"granted", true},
                      {"id", reservation.id},
                      {"expiresAt", engine::FormatTimestamp(reservation.expires_at)}};
  }
  JsonArray counters;
  for (const std::size_t index : refusing) {
    const engine::BudgetRange& counter = reservation.counters[index];
    counters.push_back(JsonObject{{"budget", counter.budget}, {"key", counter.key}});
  }
  return JsonObject{{"granted", false}, {"refusedBy", counters}};
}

absl::StatusOr<Response> BudgetService::Usage(const Call& call, const BudgetRules& rules) {
  const auto answer = [this](const char* outcome, Response response) {
    batches_.Add({{"outcome", outcome}});
    return response;
  };
  UsageReport report;
  if (auto refusal = ReadUsageReport(*call.request, report)) {
    return answer("invalid", *std::move(refusal));
  }
  ASSIGN_OR_RETURN(const engine::Timestamp now, store_->Now(call.request->deadline()));
  auto batch = BatchOfUsage(rules, report, now);
  if (!batch.ok()) {
    return answer("invalid", ControlError(422, engine::MessageOf(batch.status())));
  }
  ASSIGN_OR_RETURN(const bool is_new, store_->Add(*std::move(batch), call.request->deadline()));
  records_.Add({}, is_new ? report.records.size() : 0);
  std::string body;
  JsonWriter json(body);
  json.BeginObject().Key("records").Uint(report.records.size());
  json.Key("duplicate").Bool(!is_new).EndObject();
  return answer(is_new ? "counted" : "duplicate", JsonResponse(200, std::move(body)));
}

absl::StatusOr<Response> BudgetService::List(const Call& call, const BudgetRules& rules) {
  const auto only_budget = QueryValue(*call.request, "budget");
  const std::string only_key(QueryValue(*call.request, "key").value_or(""));
  ASSIGN_OR_RETURN(const engine::Timestamp now, store_->Now(call.request->deadline()));
  std::vector<const BudgetRule*> owners;
  std::vector<engine::BudgetRange> ranges;
  for (const BudgetRule& rule : rules) {
    if (!only_budget || only_budget == rule.name) {
      owners.push_back(&rule);
      ranges.push_back({rule.name, only_key, rule.window.From(now)});
    }
  }
  ASSIGN_OR_RETURN(auto found, store_->Read(ranges, call.request->deadline()));
  std::string body;
  JsonWriter json(body);
  json.BeginObject().Key("budgets").BeginArray();
  for (std::size_t i = 0; i < ranges.size(); ++i) {
    for (const std::string& key : owners[i]->StandingKeys(*call.policy.good)) {
      found[i].try_emplace(key);
    }
    for (const auto& [key, counter] : found[i]) {
      // The store may still hold counters of an earlier policy.
      const BudgetRule& rule = *owners[i];
      const std::string name = key.substr(key.find(':') + 1);
      const bool applies =
          key.starts_with(rule.scope) && (rule.scope != "group" || rule.groups.contains(name)) &&
          (rule.scope != "ring" || rule.rings.empty() || rule.rings.contains(name));
      if (applies && (only_key.empty() || key == only_key)) {
        WriteBudgetStatus(*owners[i], key, counter, now, StatusReader::kPerson, json);
      }
    }
  }
  json.EndArray().Key("at").String(engine::FormatTimestamp(now)).EndObject();
  return JsonResponse(200, std::move(body));
}

// Small transactions let other writers in between, and the time limit keeps a shutdown short.
void BudgetService::Prune() {
  constexpr int kRows = 2000;
  constexpr std::chrono::seconds kTime(3);
  const auto end = engine::Deadline::After(kTime);
  for (bool has_more = store_ != nullptr; has_more && !end.HasPassed();) {
    const auto removed = store_->Prune(kRows, engine::Deadline::After(kTime));
    if (!removed.ok()) {
      return NoteFailure(removed.status());
    }
    pruned_.Add({}, *removed);
    has_more = *removed >= kRows;
  }
}

std::shared_ptr<const BudgetRules> BudgetService::RulesOf(
    const std::shared_ptr<const policy::Policy>& policy) {
  const engine::MutexLock lock(mutex_);
  if (policy != policy_) {
    rules_ = std::make_shared<BudgetRules>(BudgetRulesOf(*policy));
    policy_ = policy;
  }
  return rules_;
}

// Gateways retry every few seconds, so each sort of failure is logged once a minute.
void BudgetService::NoteFailure(const absl::Status& status) {
  errors_.Add({});
  const engine::Duration now = engine::SystemClock().SinceBoot();
  const engine::MutexLock lock(mutex_);
  if (engine::Duration& next = next_log_[status.code()]; now >= next) {
    next = now + std::chrono::minutes(1);
    engine::Log(engine::Severity::kWarning, "budget store unavailable",
                {{"error", engine::MessageOf(status)}});
  }
}

}  // namespace api
