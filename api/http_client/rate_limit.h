// Keeps the pauses that other servers have asked for. Every client of this folder starts one from
// an answer's `Retry-After`, and sends nothing in the request's `rate_limit_scope` until it ends.
// All threads of the process share the pauses. Thread-safe; never blocks.

#pragma once

#include "api/http_client/transfer.h"

namespace api {

// Starts a pause of at most `request.max_pause`. It never shortens one.
void StartPause(const TransferRequest& request, engine::Duration pause);
// Returns zero if the request may be sent.
engine::Duration RemainingPause(const TransferRequest& request);
// Fails with kUnavailable during a pause, and says how long it lasts. It does not name the URL.
absl::Status CheckNotPaused(const TransferRequest& request);

}  // namespace api
