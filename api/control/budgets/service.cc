#include "api/control/budgets/service.h"

#include "api/control/budgets/status.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/random.h"
#include "engine/base/status_message.h"

namespace api {

BudgetService::BudgetService(Host& host, GatewayGate& gateways)
    : store_(host.store.engine().budgets()),
      committer_(host.store.committer()),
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
  engine::Timestamp now;
  ASSIGN_OR_RETURN(const auto tallies, TalliesOf(rules, check.spender, now, deadline));
  std::string body;
  JsonWriter json(body);
  json.BeginObject().Key("budgets").BeginArray();
  bool is_exhausted = false;
  for (const BudgetTally& tally : tallies) {
    const BudgetRule& rule = tally.rule();
    const engine::BudgetCounter counter = tally.Counter(tally.key());
    is_exhausted |= rule.Stops(counter.Spent());
    WriteBudgetStatus(rule, tally.key(), counter, now, StatusReader::kGateway, json);
  }
  json.EndArray();
  // Reserving comes last, so that a failed read leaves nothing reserved.
  if (check.reserve) {
    ASSIGN_OR_RETURN(const JsonObject outcome, Reserve(check, tallies, now, deadline));
    json.Key("reservation").Value(outcome);
  }
  json.EndObject();
  gateways_.CountLookup("budget", is_exhausted ? "exhausted" : "ok");
  return JsonResponse(200, std::move(body));
}

bool BudgetService::Enforces(const std::shared_ptr<const policy::Policy>& policy,
                             const Spender& spender) {
  return policy != nullptr && std::ranges::any_of(*RulesOf(policy), [&](const BudgetRule& rule) {
           return rule.enforces && !rule.KeysFor(spender).empty();
         });
}

absl::StatusOr<std::string> BudgetService::FindUsedUp(
    const std::shared_ptr<const policy::Policy>& policy, const Spender& spender,
    engine::Deadline deadline) {
  if (!Enforces(policy, spender)) {
    return "";
  }
  const std::shared_ptr<const BudgetRules> rules = RulesOf(policy);
  engine::Timestamp now;
  const auto tallies = TalliesOf(*rules, spender, now, deadline);
  if (!tallies.ok()) {
    NoteFailure(tallies.status());
    return tallies.status();
  }
  const auto used_up = std::ranges::find_if(*tallies, [](const BudgetTally& tally) {
    return tally.rule().Stops(tally.Counter(tally.key()).Spent());
  });
  return used_up == tallies->end() ? "" : used_up->rule().name;
}

// Sets `now` to the store's clock.
absl::StatusOr<std::vector<BudgetTally>> BudgetService::TalliesOf(const BudgetRules& rules,
                                                                  const Spender& spender,
                                                                  engine::Timestamp& now,
                                                                  engine::Deadline deadline) {
  if (store_ == nullptr) {
    return absl::UnimplementedError("the store keeps no budgets");
  }
  ASSIGN_OR_RETURN(now, store_->Now(deadline));
  std::vector<BudgetTally> tallies;
  for (const BudgetRule& rule : rules) {
    for (std::string& key : rule.KeysFor(spender)) {
      tallies.emplace_back(rule, std::move(key), now);
    }
  }
  RETURN_IF_ERROR(BudgetTally::ReadTallies(*store_, tallies, deadline));
  return tallies;
}

absl::StatusOr<JsonObject> BudgetService::Reserve(const BudgetCheck& check,
                                                  const std::vector<BudgetTally>& tallies,
                                                  engine::Timestamp now,
                                                  engine::Deadline deadline) {
  engine::BudgetReservation reservation{.id = engine::NewUuidV7(now, engine::SystemRandom()),
                                        .counters = {},
                                        .amount = *check.reserve,
                                        .expires_at = {now.micros + check.ttl_seconds * 1'000'000}};
  std::vector<std::size_t> refusing;
  for (const BudgetTally& tally : tallies) {
    if (!tally.rule().enforces) {
      continue;
    }
    const std::optional<engine::BudgetRange> range = tally.RangeToReserve();
    if (!range) {
      refusing.push_back(reservation.counters.size());
    }
    reservation.counters.push_back(
        range.value_or(engine::BudgetRange{tally.rule().name, tally.key()}));
  }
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
  // All batches would wait for each other on the marks, so only the first of an hour has them.
  std::vector<engine::BudgetBucket> marks = BudgetTally::WindowMarks(rules, now);
  if (const engine::MutexLock lock(mutex_); marks != stored_marks_) {
    batch->increments.insert(batch->increments.end(), marks.begin(), marks.end());
  }
  ASSIGN_OR_RETURN(const bool is_new, store_->Add(*std::move(batch), call.request->deadline()));
  if (is_new) {
    const engine::MutexLock lock(mutex_);
    stored_marks_ = std::move(marks);
  }
  records_.Add({}, is_new ? report.records.size() : 0);
  std::string body;
  JsonWriter json(body);
  json.BeginObject().Key("records").Uint(report.records.size());
  json.Key("duplicate").Bool(!is_new).EndObject();
  return answer(is_new ? "counted" : "duplicate", JsonResponse(200, std::move(body)));
}

// Small transactions let other writers in between, and the time limit keeps a shutdown short.
void BudgetService::Prune(const std::shared_ptr<const policy::Policy>& policy) {
  if (store_ == nullptr || policy == nullptr) {
    return;
  }
  if (const absl::Status found = FindCarried(RulesOf(policy)); !found.ok()) {
    return NoteFailure(found);
  }
  constexpr std::chrono::seconds kTime(3);
  const auto end = engine::Deadline::After(kTime);
  for (bool has_more = true; has_more && !end.HasPassed();) {
    const absl::StatusOr<bool> is_left = PruneSome(engine::Deadline::After(kTime));
    if (!is_left.ok()) {
      return NoteFailure(is_left.status());
    }
    has_more = *is_left;
  }
}

absl::Status BudgetService::FindCarried(const std::shared_ptr<const BudgetRules>& rules) {
  // A bucket of a rolling window lives for an hour at least.
  constexpr std::int64_t kPauseMicros = 1'800'000'000;
  const auto deadline = engine::Deadline::After(std::chrono::seconds(15));
  ASSIGN_OR_RETURN(const engine::Timestamp now, store_->Now(deadline));
  if (rules == kept_rules_ && (!to_keep_.empty() || now.micros < kept_at_.micros + kPauseMicros)) {
    return absl::OkStatus();
  }
  // The marks are the same for every key, and one key is cheap to read.
  std::vector<BudgetTally> probes;
  for (const BudgetRule& rule : *rules) {
    probes.emplace_back(rule, "org", now);
  }
  RETURN_IF_ERROR(BudgetTally::ReadTallies(*store_, probes, deadline));
  std::vector<BudgetTally> changed;
  for (const BudgetTally& probe : probes) {
    if (probe.HadOtherWindowAfter(rules == kept_rules_ ? kept_at_ : engine::Timestamp())) {
      changed.emplace_back(probe.rule(), "", now);
    }
  }
  RETURN_IF_ERROR(BudgetTally::ReadTallies(*store_, changed, deadline));
  to_keep_.clear();
  for (const BudgetTally& tally : changed) {
    tally.KeepCarried(to_keep_);
  }
  kept_rules_ = rules;
  kept_at_ = now;
  return absl::OkStatus();
}

absl::StatusOr<bool> BudgetService::PruneSome(engine::Deadline deadline) {
  constexpr int kRows = 2000;
  if (GUARD_AGAINST("budgets.keep-carried", !to_keep_.empty())) {
    const auto first = to_keep_.end() - std::min<std::ptrdiff_t>(std::ssize(to_keep_), kRows);
    const engine::BudgetBatch batch{engine::NewUuidV7(kept_at_, engine::SystemRandom()),
                                    {first, to_keep_.end()}};
    RETURN_IF_ERROR(store_->Add(batch, deadline).status());
    to_keep_.erase(first, to_keep_.end());
    if (to_keep_.empty()) {
      to_keep_.shrink_to_fit();
    }
    return true;
  }
  ASSIGN_OR_RETURN(const int removed, store_->Prune(kRows, deadline));
  pruned_.Add({}, removed);
  return removed >= kRows;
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
