#include "engine/memory/budgets.h"

#include <ranges>
#include <set>

#include "engine/backend/budget_check.h"
#include "engine/base/mutex.h"
#include "engine/base/status_macros.h"

namespace engine::memory::inline libhalo {
namespace {

class MemoryBudgets final : public Budgets {
 public:
  explicit MemoryBudgets(const Clock& clock) : clock_(clock) {}

  absl::StatusOr<Timestamp> Now(Deadline /*deadline*/) override { return clock_.Now(); }

  absl::StatusOr<bool> Add(BudgetBatch batch, Deadline /*deadline*/) override {
    RETURN_IF_ERROR(PrepareBudgetBatch(batch));
    const MutexLock lock(mutex_);
    Timestamp& remembered_until = batches_[{.id = batch.id}].expires_at;
    if (remembered_until > clock_.Now()) {
      return false;
    }
    remembered_until = {clock_.Now().micros + kBudgetBatchMemoryMicros};
    for (const BudgetBucket& more : batch.increments) {
      Cell& cell = buckets_[{more.budget, more.key, more.start}];
      cell.amount += more.spent;
      cell.expires_at = std::max(cell.expires_at, more.expires_at);
    }
    if (const std::set settled(batch.settled.begin(), batch.settled.end()); !settled.empty()) {
      std::erase_if(reservations_, [&](const auto& row) { return settled.contains(row.first.id); });
    }
    return true;
  }

  absl::StatusOr<std::vector<BudgetCounters>> Read(const std::vector<BudgetRange>& ranges,
                                                   Deadline /*deadline*/) override {
    const MutexLock lock(mutex_);
    return Find(ranges);
  }

  absl::StatusOr<std::vector<std::size_t>> Reserve(const BudgetReservation& reservation,
                                                   Deadline /*deadline*/) override {
    RETURN_IF_ERROR(CheckReservation(reservation));
    const MutexLock lock(mutex_);
    auto refusing = RefusingCounters(reservation, Find(reservation.counters));
    if (refusing.empty()) {
      for (const BudgetRange& counter : reservation.counters) {
        reservations_[{counter.budget, counter.key, {}, reservation.id}] = {reservation.expires_at,
                                                                            reservation.amount};
      }
    }
    return refusing;
  }

  absl::StatusOr<std::vector<BudgetBucket>> List(Deadline /*deadline*/) override {
    const MutexLock lock(mutex_);
    std::vector<BudgetBucket> all;
    all.reserve(buckets_.size());
    for (const auto& [place, cell] : buckets_) {
      all.push_back({place.budget, place.key, place.start, cell.expires_at, cell.amount});
    }
    return all;
  }

  absl::StatusOr<int> Prune(int limit, Deadline /*deadline*/) override {
    const MutexLock lock(mutex_);
    std::size_t removed = 0;
    for (Cells* table : {&buckets_, &batches_, &reservations_}) {
      int left = limit;
      removed += std::erase_if(*table, [&left, now = clock_.Now()](const auto& row) {
        return row.second.expires_at <= now && left-- > 0;
      });
    }
    return static_cast<int>(removed);
  }

  absl::StatusOr<int> Remove(const std::string& key, Deadline /*deadline*/) override {
    const MutexLock lock(mutex_);
    const auto has_key = [&key](const auto& row) { return row.first.key == key; };
    return static_cast<int>(std::erase_if(buckets_, has_key) +
                            std::erase_if(reservations_, has_key));
  }

 private:
  struct Place {
    std::string budget = {};
    std::string key = {};
    Timestamp start = {std::numeric_limits<std::int64_t>::min()};
    std::string id = {};
    auto operator<=>(const Place&) const = default;
  };
  struct Cell {
    Timestamp expires_at;
    Spend amount;
  };
  using Cells = std::map<Place, Cell>;

  static std::ranges::subrange<Cells::const_iterator> Within(const Cells& table,
                                                             const BudgetRange& range) {
    return {table.lower_bound({range.budget, range.key}),
            table.lower_bound({range.budget, std::string(LastKeyOf(range)) + '\0'})};
  }

  std::vector<BudgetCounters> Find(const std::vector<BudgetRange>& ranges) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    const Timestamp now = clock_.Now();
    std::vector<BudgetCounters> found;
    for (const BudgetRange& range : ranges) {
      BudgetCounters& counters = found.emplace_back();
      for (const auto& [place, cell] : Within(buckets_, range)) {
        if (place.start >= range.from) {
          counters[place.key].buckets.emplace_back(place.start, cell.amount);
        }
      }
      for (const auto& [place, cell] : Within(reservations_, range)) {
        if (cell.expires_at > now) {
          counters[place.key].reserved += cell.amount;
          ++counters[place.key].reservations;
        }
      }
    }
    return found;
  }

  const Clock& clock_;
  Mutex mutex_;
  Cells buckets_ ABSL_GUARDED_BY(mutex_);
  Cells batches_ ABSL_GUARDED_BY(mutex_);
  Cells reservations_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace

std::unique_ptr<Budgets> MakeBudgets(const Clock& clock) {
  return std::make_unique<MemoryBudgets>(clock);
}

}  // namespace engine::memory::inline libhalo
