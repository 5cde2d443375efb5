// The statements on marks and calls, and the arguments of halo_place
// (docs/internals/placed-writes.md). The statements need our search path. Thread-safe; never
// blocks.

#pragma once

#include <cstdint>
#include <span>

#include "engine/backend/placement.h"
#include "engine/postgres/client/connection.h"

namespace engine::postgres::inline libhalo {

// The row of a call stays for at least this long.
inline constexpr Duration kCallLifetime = std::chrono::minutes(2);

// Returns a number that no other call has.
std::int64_t NewCallId();

// Returns the arguments of halo_place up to `own_call`.
Params PlaceParams(const Placing& placing, std::int64_t call_id);

// Marks the rows of a writer that has not done so itself yet.
Step MarkLastRows();
// Stores the facts of a commit that was not placed. REQUIRES: there are rows.
Step NoteCall(std::span<const Record> rows, const Dependencies& dependencies);
// Its result has the last `tx` of that call, if the call has committed after `view_tx`.
Step FindCall(std::int64_t call_id, Tx view_tx);
// Each removes up to `limit` rows that nobody needs any more, beginning at the transaction `from`.
// Its result has their number, and the transaction at which the next sweep may begin.
Step SweepMarks(int limit, std::int64_t from);
Step SweepCalls(int limit, std::int64_t from);
// Removes the facts of all calls, because they are hashes of users' keys.
Step ForgetFacts();

}  // namespace engine::postgres::inline libhalo
