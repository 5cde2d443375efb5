// The metrics of what all capabilities share. Thread-safe; never block.

#pragma once

#include "api/dispatch/host.h"
#include "api/http/transport.h"

namespace api {

// Catch-ups, commits, heartbeats and positions.
void AddStore(const Host& host, Samples& samples);
void AddTransport(const TransportStats& stats, Samples& samples);
// Adds zeros for work that this version never does, so that alerts on it find their series.
void AddIdleCounters(Samples& samples);

}  // namespace api
