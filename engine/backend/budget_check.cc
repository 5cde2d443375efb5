#include "engine/backend/budget_check.h"

#include <set>
#include <tuple>

#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace engine::inline libhalo {
namespace {

absl::Status CheckBudgetFields(std::initializer_list<std::string_view> names, Spend amount) {
  for (const std::string_view name : names) {
    if (name.empty() || name.size() > kMaxBudgetNameBytes) {
      return absl::InvalidArgumentError("a budget, key or id must have 1 to 512 bytes");
    }
  }
  return amount.nano_usd < 0 || amount.tokens < 0
             ? absl::InvalidArgumentError("an amount must not be negative")
             : absl::OkStatus();
}

}  // namespace

absl::Status PrepareBudgetBatch(BudgetBatch& batch) {
  RETURN_IF_ERROR(CheckBudgetFields({batch.id}, {}));
  const auto place = [](const BudgetBucket& b) { return std::tie(b.key, b.budget, b.start); };
  // Falling keys put `user:` first, so the rows that every batch needs are locked last. Releases
  // that disagree on this order would deadlock.
  std::ranges::sort(batch.increments, std::greater(), place);
  std::vector<BudgetBucket> merged;
  for (BudgetBucket& next : batch.increments) {
    RETURN_IF_ERROR(CheckBudgetFields({next.budget, next.key}, next.spent));
    if (merged.empty() || place(merged.back()) != place(next)) {
      merged.push_back(std::move(next));
    } else {
      merged.back().spent += next.spent;
      merged.back().expires_at = std::max(merged.back().expires_at, next.expires_at);
    }
  }
  batch.increments = std::move(merged);
  return absl::OkStatus();
}

absl::Status CheckReservation(const BudgetReservation& reservation) {
  std::set<std::pair<std::string_view, std::string_view>> seen;
  for (const BudgetRange& counter : reservation.counters) {
    RETURN_IF_ERROR(CheckBudgetFields({counter.budget, counter.key}, counter.limit));
    if (!seen.emplace(counter.budget, counter.key).second) {
      return absl::InvalidArgumentError("a reservation names a counter twice");
    }
  }
  return CheckBudgetFields({reservation.id}, reservation.amount);
}

std::vector<std::size_t> RefusingCounters(const BudgetReservation& reservation,
                                          std::vector<BudgetCounters> found) {
  const auto fits = [](std::int64_t used, std::int64_t more, std::int64_t limit) {
    return limit == 0 || std::max<std::int64_t>(more, 1) <= limit - used;
  };
  std::vector<std::size_t> refusing;
  for (std::size_t i = 0; i < found.size(); ++i) {
    const BudgetRange& range = reservation.counters[i];
    const BudgetCounter& counter = found[i][range.key];
    const Spend used = counter.Spent() += counter.reserved;
    const bool has_room = fits(used.nano_usd, reservation.amount.nano_usd, range.limit.nano_usd) &&
                          fits(used.tokens, reservation.amount.tokens, range.limit.tokens);
    if (!GUARD("budgets.room", has_room) || counter.reservations >= reservation.max_open) {
      refusing.push_back(i);
    }
  }
  return refusing;
}

std::string_view LastKeyOf(const BudgetRange& range) {
  static const std::string greatest(kMaxBudgetNameBytes, '\xff');
  return range.key.empty() ? greatest : range.key;
}

}  // namespace engine::inline libhalo
