// Probes and metrics. They bypass the dispatcher, because they are served on several listeners and
// before the store is open.

#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "api/dispatch/dispatcher.h"
#include "api/http/router.h"
#include "api/http/transport.h"
#include "api/policy/source.h"
#include "api/replica/readiness.h"
#include "api/server/metrics.h"

namespace api {

// All arguments must outlive the router's use. These routes are served however many requests are
// parked. Only /readyz/reads and a scrape with a stored credential wait for the store.

// Settings of the store that promises rest on, by name, as it was last seen. Empty: nothing to say.
using BackendFacts = std::function<std::vector<std::pair<std::string, std::string>>()>;

// Gives the state to its callback, at once or later. Must not block.
using ReadinessCheck = std::function<void(const Readiness::Callback&)>;

// GET /healthz: 200 `{"status":"ok"}`, always. GET /readyz: 200 `{"status":"ok"}`, or 503 with
// `not_ready` or `shutting_down` and a reason; `store` has the facts. A server with a `source` is
// not ready until that has a policy. GET /readyz/reads answers alike from `reads`, without facts.
void AddHealthRoutes(Router& router, ReadinessCheck readiness, ReadinessCheck reads,
                     BackendFacts facts, policy::Source* source = nullptr);

// Answers requests while the server starts: /healthz with 200, /readyz with 503 and the reason.
// Other requests wait for the start, or get 503 while `is_away` says that the store is.
// The reason ends with the text of `progress`, which may be empty. Neither function may block.
EarlyHandler StartupHandler(const std::function<bool()>& is_away,
                            const std::function<std::string()>& progress);

// Adds the gauge `halo_ready`, which agrees with /readyz. `source` may be null.
void AddReadiness(const Readiness::State& state, policy::Source* source, Samples& samples);

// GET /metrics, on a listener of its own.
void AddMetricsRoute(Router& router, const Metrics& metrics);
// Does the same with a text in Prometheus' format. `text` must not block.
void AddMetricsRoute(Router& router, std::function<std::string()> text);
// GET /metrics beside the API. It names tenants only to a caller with the permission `read`.
void AddMainMetricsRoute(Dispatcher& routes, const Admission& admission, const Metrics& metrics);

}  // namespace api
