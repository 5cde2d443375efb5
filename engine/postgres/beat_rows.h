// How a heartbeat is stored: in halo_beats, and for older releases in halo_heartbeat.
//
// The steps need our schema in the search path. Thread-safe; never blocks.

#pragma once

#include <string>

#include "engine/postgres/connection.h"
#include "engine/presence.h"

namespace engine::inline halo::postgres {

enum class BeatTable { kOld, kNew };

// Removes the rows of the silent. It must come before WriteBeat.
Step SweepBeats(BeatTable table);
// Its result has the row's time, and when the transaction began.
Step WriteBeat(BeatTable table, const Replica& self);
Step ReadBeats(BeatTable table);

// Takes the result of ReadBeats. A replica replaces the one of the same name in `pulse`.
void AddToPulse(BeatTable table, const Result& rows, Pulse& pulse);

// Returns a query for the names of the replicas that spoke in the last `seconds`.
std::string RecentReplicasSql(const std::string& quoted_schema, SchemaState schema, int seconds);

}  // namespace engine::inline halo::postgres
