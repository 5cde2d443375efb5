// Turns store failures into responses, and adds position headers to responses.

#pragma once

#include <optional>

#include "api/access/caller.h"
#include "api/http/problem.h"
#include "api/replica/store.h"

namespace api {

// What a failure of the store looks like from outside: 503 SVC-001 or `{"error"}` with
// Retry-After, 500 for a bug, 413 for a record over the journal's limits. `outcome` for mutations.
Response StoreFailure(const Request& request, const absl::Status& why,
                      std::optional<Outcome> outcome = std::nullopt);

// Adds `X-Halo-Cursor`, which covers all of `view`, and for operators `X-Halo-Tx`.
void AddPosition(Store& store, const Caller& caller, engine::Tx tx, const engine::View& view,
                 Response& response);

}  // namespace api
