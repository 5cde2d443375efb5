// Drafts the records that remove what belongs to the subject of an erasure. Never blocks.

#pragma once

#include <map>
#include <string>
#include <vector>

#include "api/control/erasure/mentions.h"
#include "engine/write/fenced.h"

namespace api {

// Maps the names of the answer's `erased` to numbers.
using ErasedCounts = std::map<std::string, std::int64_t>;

struct ErasureDrafts {
  std::vector<engine::RecordDraft> records;
  // It is false if one transaction should not carry all of them.
  bool is_complete = true;

  void AddTo(ErasedCounts& counts) const;
};

// Looks at the keys that `scan` has found. Without a term it drafts everything, for a dry run, and
// those drafts cannot be committed. A revocation stays unless it has lapsed at `trusted_now`.
// Fails if a stream is damaged.
absl::StatusOr<ErasureDrafts> DraftErasure(const ErasureSubject& subject, const MentionScan& scan,
                                           const engine::DecideContext& context,
                                           const engine::InTerm* term,
                                           engine::Timestamp trusted_now);

// Drafts a record that names nobody and changes no state that anybody reads. Compaction keeps the
// last row of a stream and the row at its floor, so two of these must follow the subject's.
absl::StatusOr<engine::Proposal> ProposePadding(engine::StreamId stream,
                                                const engine::DecideContext& context,
                                                const engine::InTerm& term);

}  // namespace api
