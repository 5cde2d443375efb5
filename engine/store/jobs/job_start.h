// JobStart gives a job its first checkpoint: that of its former name, the end of its streams,
// the end of the store's import, or none. A restore can take that away again, so the leader asks
// before each attempt.

#pragma once

#include "engine/store/jobs/renaming.h"

namespace engine::inline libhalo {

// One thread at a time. Its calls block, and fail as a write does.
class JobStart {
 public:
  // REQUIRES: this process has claimed the job's names.
  static absl::StatusOr<JobStart> Make(StoreCore& core, const StoredCheckpoint& stored,
                                       const JobOptions& options);

  void BeginTerm() { has_marked_ = false; }
  // Returns true if it has written, so that the view is outdated. Fails with kFailedPrecondition
  // while another name has the job's place.
  absl::StatusOr<bool> Prepare(const View& view, const Term& term);

 private:
  JobStart(StoreCore& core, const StoredCheckpoint& stored, const JobOptions& options)
      : core_(&core),
        stored_(stored),
        renaming_(core, stored, options.former_name),
        starts_at_end_(options.starts_at_end) {}

  absl::Status TakePlace(const WriteOptions& options) const;
  absl::Status StartAtEnd();
  absl::Status StartAgain(const View& view, const WriteOptions& fenced) const;
  // It returns as Prepare does.
  absl::StatusOr<bool> StartAfterImport(const Reader& seen, const WriteOptions& fenced);
  absl::Status Mark(const Reader& state, const MergedCheckpoint& imported);

  StoreCore* core_;
  StoredCheckpoint stored_;
  std::optional<StoredCheckpoint> former_;
  Renaming renaming_;
  bool starts_at_end_;
  Timestamp skips_through_;  // It is the time of the newest record at the start.
  bool has_marked_ = false;
  bool has_logged_ = false;
};

}  // namespace engine::inline libhalo
