// The traces of a server: a span for each request that was answered, but for probes and scrapes.
//
// A span is called `METHOD route`, so that its name has no ids; what it is about is in its
// attributes. Query strings, headers and bodies are not in it.

#pragma once

#include <string_view>

#include "api/http/request.h"
#include "api/server/metrics.h"
#include "api/tracing/tracer.h"
#include "engine/base/clock.h"

namespace api {

// How a request reached the server.
struct RequestOrigin {
  std::string_view scheme;  // `http` or `https`.
  std::string_view client;  // TrustedProxies::ClientOf.
};

// Hands the span of `request`, which took `seconds` up to `now`, to `tracer` if its trace is kept.
// Thread-safe; does not block.
void RecordRequest(const Request& request, int status, double seconds, engine::Timestamp now,
                   const RequestOrigin& origin, Tracer& tracer);

// `halo_trace_...`.
void AddTracing(const Tracer& tracer, Samples& samples);

}  // namespace api
