// The statements on marks and calls, and the arguments of halo_place
// (docs/internals/placed-writes.md). The statements need our search path. Thread-safe; never
// blocks.

#pragma once

#include <atomic>
#include <cstdint>
#include <span>

#include "engine/backend/placement.h"
#include "engine/base/random.h"
#include "engine/postgres/client/connection.h"

namespace engine::postgres::inline libhalo {

// The row of a call stays for at least this long.
inline constexpr Duration kCallLifetime = std::chrono::minutes(2);

// Gives out numbers that no other call has. It counts on from a random one, because drawing each
// would cost a tenth of the process's time. Each store has its own, because a fork would copy one
// that outlives the store.
class CallIds {
 public:
  std::int64_t Next() const { return static_cast<std::int64_t>(next_++); }

 private:
  mutable std::atomic<std::uint64_t> next_ = SystemRandom().NextU64();
};

// Returns the arguments of halo_place up to `own_call`.
Params PlaceParams(const Placing& placing, std::int64_t call_id);

// Marks the rows of a writer that has not done so itself yet.
Step MarkLastRows();
// Stores the facts of a commit that was not placed. REQUIRES: there are rows.
Step NoteCall(std::span<const Record> rows, const Dependencies& dependencies, std::int64_t call_id);
// Its result has the last `tx` of that call, if the call has committed after `view_tx`.
Step FindCall(std::int64_t call_id, Tx view_tx);
// Each removes up to `limit` rows that nobody needs any more, beginning at the transaction `from`.
// Its result has their number, and the transaction at which the next sweep may begin.
Step SweepMarks(int limit, std::int64_t from);
Step SweepCalls(int limit, std::int64_t from);
// Removes the facts of all calls, because they are hashes of users' keys.
Step ForgetFacts();

}  // namespace engine::postgres::inline libhalo
