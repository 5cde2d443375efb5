// The replicas of the store and the latencies of this one
// (docs/reference/console-pages.md#replicas).

#pragma once

#include "api/common/json.h"
#include "api/dispatch/host.h"
#include "engine/base/commit_times.h"

namespace api {

// Adds the route, and lets this replica's heartbeats tell its host and leases.
void InstallReplicas(Host& host);

// Writes the list of the live replicas that are not ready because a stream is stopped, withheld or
// being rebuilt. Heartbeats tell no other cause.
void WriteUnreadyReplicas(Store& store, bool with_hosts, JsonWriter& json);

// Writes the last hour as one object.
void WriteLatency(const engine::CommitTimes& times, JsonWriter& json);

}  // namespace api
