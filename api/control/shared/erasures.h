// The state of erasures (docs/control-plane/erasure.md). Thread-safe; never blocks.
//
// An erasure begins with a session revocation under the hash of each id (projections::ErasedKey).
// It is finished when a document names that revocation's generation. A revocation that is committed
// again after a lost history starts the erasure again.

#pragma once

#include <string>
#include <vector>

#include "engine/state/view.h"
#include "engine/write/documents.h"

namespace api {

inline constexpr char kErasureKind[] = "erasure";

// These two make the document that finishes the erasure of `erased_key`. No state from `tx` on has
// the person's records.
engine::DocumentId ErasureDocumentId(std::string_view erased_key);
std::string ErasureDocumentBody(std::uint64_t generation, engine::Tx tx);

// Fails only for a user who was erased, and only if the documents cannot be read.
absl::StatusOr<bool> IsBeingErased(const engine::View& view, std::string_view user);

struct ErasureState {
  std::vector<std::string> unfinished;  // These are keys of revocations.
  // States before this transaction may hold the records of finished erasures.
  engine::Tx clean_from = engine::Tx::kBeforeFirst;
  // It stands for the finished erasures, and is 0 if there are none.
  std::uint64_t mark = 0;
};
// Fails if the revocations or the documents cannot be read.
absl::StatusOr<ErasureState> ErasureStateIn(const engine::View& view);

}  // namespace api
