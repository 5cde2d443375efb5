// Revokes the credentials of workloads and agents, and lists the revocations.

#pragma once

#include "api/common/json.h"
#include "api/control/shared/parts.h"
#include "api/dispatch/host.h"

namespace api {

// Returns the live revocation of a person, `agent:NAME` or `workload:SUBJECT` as the schema
// `Revocation`, or null. A person's id need not be canonical. Fails if the stream is damaged.
// Thread-safe; never blocks.
absl::StatusOr<JsonValue> SubjectRevocationJson(const engine::View& view, std::string_view subject);

void AddRevocationRoutes(Host& host, const SharedParts& shared);

}  // namespace api
