// Maps the leases, tokens and fences of clients to those of the engine
// (docs/internals/coordination.md).
//
// A client's token has the digits of the engine's token, of the time to live, and of a hash of the
// holder. Any replica can thus make the fence without asking the store, and the time of an
// acquisition does not give its token away.
//
// Thread-safe; only IsLeaseHeld blocks.

#pragma once

#include <chrono>

#include "api/dispatch/route.h"
#include "engine/backend/fence.h"
#include "engine/backend/lease.h"

namespace api {

inline constexpr char kFenceHeader[] = "X-Halo-Fence";
inline constexpr char kFencedHeader[] = "X-Halo-Fenced";

// Returns the prefix of the caller's leases in the engine. None of Halo's own leases has it.
// `adapter` counts for a caller that may report as any adapter, and can be empty.
std::string LeaseNamespaceOf(const Caller& caller, const std::string& adapter);
// Does the same with the adapter that the request names.
std::string LeaseNamespaceOf(const Call& call);
// Returns the engine's name of the caller's lease. Fails with kInvalidArgument.
absl::StatusOr<std::string> ClientLeaseName(const Call& call, std::string_view name);

struct ClientTerm {
  // Fails with kInvalidArgument unless the token is a number. A number that Halo did not issue
  // gives a term that the store does not have.
  static absl::StatusOr<ClientTerm> Parse(std::string_view token);
  static std::uint64_t HashOfHolder(const std::string& lease, const std::string& holder);

  std::string Token() const;
  engine::Fence FenceOn(std::string lease) const;

  std::uint64_t number = 0;  // This is the engine's token.
  std::chrono::milliseconds ttl{0};
  std::uint64_t holder_hash = 0;
};

// Asks the store whether a client holds the lease, which has the engine's name.
absl::StatusOr<bool> IsLeaseHeld(engine::Leases& leases, std::string lease,
                                 engine::Deadline deadline);

// Reads X-Halo-Fence. Fails with kInvalidArgument.
absl::StatusOr<std::optional<engine::Fence>> FenceOf(const Call& call);
// Refuses a write whose fence is malformed, or whose route cannot check one.
std::optional<Response> RefuseUnusableFence(const Route& route, const Call& call);
// Answers a write whose term has ended.
Response FencedResponse(const Request& request);

}  // namespace api
