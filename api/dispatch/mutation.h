// Mutation: a function from committed state to records and a response.

#pragma once

#include <array>
#include <functional>
#include <memory>
#include <variant>

#include "api/dispatch/store_response.h"
#include "api/identity/options.h"
#include "engine/write/command.h"

namespace api {

struct Decision {
  // Sent once the proposal has committed, or at once if the proposal is empty.
  Response response;
  // The audit entry gets the client's address and the request id.
  engine::Proposal proposal = {};

  // The response gets an ETag with the positions of `key` in both streams after the commit, and
  // with the digest of its record in the first. It gets none if `key` is empty, or gone from the
  // first stream.
  struct Version {
    engine::StreamId stream;
    // These two hold if the commit has no record of the key.
    engine::Position position;
    std::uint64_t digest = 0;
  };
  std::string key = {};
  std::array<Version, 2> versions = {};

  // Runs after the commit, for logs and metrics. The mutation and its call still exist then.
  std::function<void(engine::Tx)> committed = {};

  // A kill or a revocation commits even if the audit is unhealthy; its entry follows later.
  bool outlives_audit = false;
};

// Runs on the committer's thread under the journal's lock, and again if its batch is retried. It
// must not block. An error is answered as by StoreFailure.
using Mutation = std::function<absl::StatusOr<Decision>(const Call&, const engine::DecideContext&)>;
// A refusal, or the mutation.
using Prepared = std::variant<Response, Mutation>;

// A mutation fails with this, which is kAborted, if it was prepared on a state that has changed.
// The dispatcher then prepares it again.
absl::Status PrepareAgainError();

struct MutationOptions {
  const char* unavailable_text = nullptr;  // See Mutate.
  bool is_urgent = false;                  // See engine::Command.
  // After PrepareAgainError this gets the request back, on a thread of the committer.
  std::function<void(Call, Responder)> prepare_again = {};
};

// The command that carries `mutation` through the committer and answers the client.
std::unique_ptr<engine::Command> MakeCommand(Store& store, Call call,
                                             std::optional<engine::RetryKey> key, Mutation mutation,
                                             Responder responder, MutationOptions options);

// Returns a tag such as `"17-0-5f0c2d9b7a31e648"`: the position of a resource's record, that of its
// status (0: none), and the record's DigestTerm. A digest of 0 is left out.
std::string EntityTag(engine::Position resource, std::uint64_t digest,
                      engine::Position status = engine::Position::kBeforeFirst);

// Makes a write answer as RefuseUnknownTenants does. `options` must outlive the result.
Mutation UnlessTenantsAreUnknown(const TenantOptions& options, Mutation mutation);

}  // namespace api
