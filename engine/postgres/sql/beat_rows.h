// How a heartbeat is stored in halo_beats.
//
// The steps need our schema in the search path. Thread-safe; never blocks.

#pragma once

#include <string>

#include "engine/backend/presence.h"
#include "engine/postgres/client/connection.h"

namespace engine::postgres::inline libhalo {

// Removes the rows of the silent. It must come before WriteBeat.
Step SweepBeats();
// Its result has the row's time, and when the transaction began.
Step WriteBeat(const Replica& self);
Step ReadBeats();

// Takes the result of ReadBeats.
void AddToPulse(const Result& rows, Pulse& pulse);

// Returns a query for the names of the replicas that spoke in the last `seconds`.
std::string RecentReplicasSql(const std::string& quoted_schema, int seconds);

}  // namespace engine::postgres::inline libhalo
