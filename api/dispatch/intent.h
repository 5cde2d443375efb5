// Reads the reason of a writing request, and whether it is a dry run.
//
// Thread-safe; never blocks.

#pragma once

#include <optional>
#include <string_view>

#include "api/dispatch/mutation.h"
#include "api/dispatch/parameters.h"

namespace api {

// A route has a dry run if it lists this among its parameters. The dispatcher then keeps a Mutate
// from writing, while a Blocking must ask IsDryRun itself.
inline constexpr std::string_view kDryRunParameter = "dryRun";
inline constexpr std::string_view kDryRunHeader = "X-Halo-Dry-Run";
inline constexpr std::string_view kReasonHeader = "X-Halo-Reason";
inline constexpr std::size_t kMaxChangeReasonBytes = 1000;

// Sets the call's reason. Returns a 400 response for a malformed reason, and for a dry run that is
// malformed or that the route does not have.
std::optional<Response> ReadIntent(Call& call, const KnownParameters& known);

// REQUIRES: ReadIntent has accepted the request.
bool IsDryRun(const Request& request);

// Returns a mutation that gives the same response, but proposes nothing.
Mutation WithoutWriting(Mutation mutation);

// Makes the call's reason the detail `reason`, unless the entry has one.
void AddReason(const Call& call, engine::AuditDraft& entry);

}  // namespace api
