// Commits one step of a route that commits several times. Thread-safe; blocks for up to 10 seconds.

#pragma once

#include "api/dispatch/route.h"

namespace api {

// Runs as a Mutation does; only `response` and `proposal` of its result count.
using CommitStep = std::function<absl::StatusOr<Decision>(const engine::DecideContext&)>;

// A step gives this response if the route is to go on.
Response GoOn();

// Returns the step's response, or the store's error, which is kUnknown if it may have committed.
// If `call` is given and its Idempotency-Key has an answer, that is returned and the step is not
// run. Otherwise the response of a step that writes becomes the key's answer.
absl::StatusOr<Response> RunStep(Store& store, const Call* call, const CommitStep& step);

// Returns the answer with which the route ends, or nothing if it goes on.
std::optional<Response> EndOfRoute(const absl::StatusOr<Response>& result);

}  // namespace api
