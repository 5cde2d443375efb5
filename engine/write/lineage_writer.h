// LineageWriter decides which transactions of this process begin a branch (engine/state/lineage.h).

#pragma once

#include <functional>
#include <optional>

#include "engine/state/lineage.h"
#include "engine/write/command.h"

namespace engine::inline libhalo {

struct LineageOptions {
  LineageFormat format;
  // Optional. Returns the id that a store without one gets, or nothing for a new id.
  std::function<std::string()> inherited_id = {};
  // A proposal that detaches gives the store this id, or a new one if it is empty.
  std::string detached_id = {};
};

// Only the committer's thread uses it. Never blocks.
class LineageWriter {
 public:
  // `count_losses` rises with each loss.
  LineageWriter(LineageOptions options, std::function<std::uint64_t()> count_losses)
      : options_(std::move(options)), count_losses_(std::move(count_losses)) {}

  // Whether a transaction that begins with `proposal` needs a record.
  bool IsDue(const Proposal& proposal, const View& view, const LockedState& state) const;
  // Whether the view still lacks a record of the last transaction.
  bool IsBehind(const View& view, const LockedState& state) const;
  // Fails while the lineage is being rebuilt, and for a change of a damaged one.
  absl::StatusOr<RecordDraft> Draft(const Proposal& proposal, const View& view,
                                    const LockedState& state);
  void NoteCommit(std::span<const Record> rows);

 private:
  // A branch of this process lasts while the incarnation and the number of losses stay the same.
  using Period = std::pair<Origin, std::uint64_t>;

  const LineageOptions options_;
  const std::function<std::uint64_t()> count_losses_;
  std::optional<Period> drafted_;
  std::optional<Period> committed_;
};

}  // namespace engine::inline libhalo
