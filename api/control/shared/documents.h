// Writes to the stream `documents`. Only the holder of a lease may write there, so each write takes
// one for a moment.

#pragma once

#include "api/dispatch/commit.h"
#include "api/replica/store.h"
#include "engine/write/documents.h"
#include "engine/write/fenced.h"

namespace api {

// Runs `step` in a term of `lease`, and returns its response. Blocks for 15 s at most. If
// `answers_secret` is set, the response is never stored and `Idempotency-Key` is ignored.
Response CommitUnderLease(Store& store, const std::string& lease, const Call& call,
                          const FencedStep& step, bool answers_secret = false);

// Does the same for background work, which has no request to answer.
absl::Status WriteUnderLease(Store& store, const std::string& lease,
                             engine::FencedWriter::Body body, engine::Deadline deadline);

// Proposes to replace the document, or to remove it if `body` is empty.
absl::StatusOr<engine::Proposal> ProposeDocumentBody(const engine::DocumentId& id,
                                                     const std::string& body,
                                                     const engine::DecideContext& context,
                                                     const engine::InTerm& term);

}  // namespace api
