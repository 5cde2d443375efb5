// Budgets keeps counters of money and tokens beside the journal, for all replicas of a store.
//
// A counter is named by a budget and a key. It has buckets, which hold what was spent from their
// start on, and reservations, which hold what running calls may still spend. The caller chooses the
// buckets' starts and expiries from `Now`, so the store knows nothing about windows.

#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "engine/base/deadline.h"

namespace engine::inline libhalo {

// Budgets, keys and ids have 1 to this many bytes of any value.
inline constexpr std::size_t kMaxBudgetNameBytes = 512;
inline constexpr std::int64_t kBudgetBatchMemoryMicros = 3'600'000'000;
inline constexpr std::int64_t kMaxSpend = std::numeric_limits<std::int64_t>::max();
inline constexpr std::int64_t kNanosPerDollar = 1'000'000'000;

// Neither member is negative. Sums are exact up to kMaxSpend, and then stay there.
struct Spend {
  std::int64_t nano_usd = 0;
  std::int64_t tokens = 0;

  Spend& operator+=(const Spend& more);
  bool operator==(const Spend&) const = default;
  // Whether either member has reached its limit. A limit of zero means no limit.
  bool Reaches(const Spend& limit) const;
};

// Rounds the shortest decimal form of `usd` half up, into the range from 0 to kMaxSpend.
std::int64_t NanoDollars(double usd);

struct BudgetBucket {
  std::string budget;
  std::string key;
  Timestamp start;
  // Prune removes the bucket after the latest expiry that it was given.
  Timestamp expires_at;
  Spend spent;
  bool operator==(const BudgetBucket&) const = default;
};

struct BudgetBatch {
  std::string id;
  std::vector<BudgetBucket> increments;   // They may repeat and come in any order.
  std::vector<std::string> settled = {};  // These reservations end. Unknown ids are ignored.
};

struct BudgetRange {
  std::string budget;
  std::string key;      // For Read, an empty key selects all counters of the budget.
  Timestamp from = {};  // Buckets that start earlier do not count.
  Spend limit = {};     // Only Reserve uses it.
};

struct BudgetCounter {
  std::vector<std::pair<Timestamp, Spend>> buckets;  // The oldest comes first.
  Spend reserved;
  std::int64_t reservations = 0;

  Spend Spent() const;
};
// By key. A counter without buckets and reservations is left out.
using BudgetCounters = std::map<std::string, BudgetCounter>;

struct BudgetReservation {
  std::string id;  // It must never have been used before.
  std::vector<BudgetRange> counters;
  Spend amount;
  Timestamp expires_at;
  // A counter refuses more reservations than this, because each check adds them up.
  std::int64_t max_open = 10'000;
};

// Thread-safe. Calls block at most until their deadline.
//
// kInvalidArgument means that a name or an amount is out of range, and kFailedPrecondition that the
// database needs a migration. After any other error a write has happened whole or not at all.
class Budgets {
 public:
  virtual ~Budgets() = default;

  // Returns the store's time. Fails on a standby, whose counters may be old.
  virtual absl::StatusOr<Timestamp> Now(Deadline deadline) = 0;

  // Applies the batch in one durable transaction. Returns false, and changes nothing, if a batch of
  // this id was applied within the last hour. A failed call is therefore safe to repeat.
  virtual absl::StatusOr<bool> Add(BudgetBatch batch, Deadline deadline) = 0;

  // Returns the counters of each range, all from one snapshot.
  virtual absl::StatusOr<std::vector<BudgetCounters>> Read(const std::vector<BudgetRange>& ranges,
                                                           Deadline deadline) = 0;

  // Reserves the amount in all counters or in none, and returns the indexes of those that refuse.
  // A counter refuses if spent + reserved has reached its limit or would pass it with the amount.
  virtual absl::StatusOr<std::vector<std::size_t>> Reserve(const BudgetReservation& reservation,
                                                           Deadline deadline) = 0;

  // Returns all buckets in the order of budget, key and start, for copying a store.
  virtual absl::StatusOr<std::vector<BudgetBucket>> List(Deadline deadline) = 0;

  // Removes expired buckets, batch ids and reservations, up to `limit` rows of each sort, and
  // returns how many it removed.
  virtual absl::StatusOr<int> Prune(int limit, Deadline deadline) = 0;

  // Removes the buckets and reservations of this key from all budgets, and returns how many rows it
  // removed. It may pass over a row that another call is changing.
  virtual absl::StatusOr<int> Remove(const std::string& /*key*/, Deadline /*deadline*/) {
    return absl::UnimplementedError("this store cannot remove a budget's key");
  }
};

}  // namespace engine::inline libhalo
