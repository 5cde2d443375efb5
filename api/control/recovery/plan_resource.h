// Says which writes a resource's record in a lost history stands for. Never blocks.

#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "api/control/recovery/comparison.h"

namespace api::recovery {

struct LostWritesOfResource {
  // A change of the content and a change of the deletion are two writes, so a conflict of one does
  // not hold the other back. The keys are the endings of their keys in the list.
  std::map<std::string, projections::LostWrite> by_suffix;
  // If Halo has carried out a deletion that the lost history had cancelled, this is the lost record
  // of the resource or of its owner. That deletion is no later decision, so the writes still count.
  const KeyState* overtaken_undo = nullptr;
};

using RowPredicate = std::function<bool(const engine::Record&)>;

// REQUIRES: `difference` is in `stream`, and its `kept` is a resource's record.
LostWritesOfResource FindLostWritesOfResource(const StreamDifferences& stream,
                                              const KeyDifference& difference,
                                              const RowPredicate& is_after_fork);

// `listed` is a write in a list that was lost itself, so the store may now have a deletion that the
// write was not listed against. Returns the restore of that deletion if the write came after it.
std::optional<projections::LostWrite> FindRestoreInListedWrite(const StreamDifferences& resources,
                                                               projections::LostWrite listed,
                                                               const RowPredicate& is_after_fork);

// Returns nothing for a write of something else, and for a removal, which has no record of its own.
std::optional<std::int64_t> LostGenerationOf(const projections::LostWrite& write);

// The list has one state of a resource. If a kept state has `listed` on its own list, and has also
// lost `found` for the same key, this leaves the higher generation in `found`.
void KeepHigherGeneration(projections::LostWrite listed, projections::LostWrite& found);

}  // namespace api::recovery
