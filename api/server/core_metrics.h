// The metrics of what all capabilities share. Thread-safe; never block.

#pragma once

#include "api/dispatch/host.h"
#include "api/http/transport.h"

namespace api {

// Catch-ups, commits, heartbeats and positions.
void AddStore(const Host& host, Samples& samples);
void AddTransport(const TransportStats& stats, Samples& samples);

}  // namespace api
