// Renaming moves a job's checkpoints between its former name and its new one. They move forward
// when the new job starts, and back when nobody runs that any more.
//
// The name that gives a checkpoint away keeps MarkOfRenaming in its place, and a further row, whose
// key is that of the checkpoint, `>` and the other name.

#pragma once

#include "engine/store/jobs/stored_checkpoint.h"

namespace engine::inline libhalo {

inline std::string KeyOfRenaming(const std::string& checkpoint, const std::string& new_name) {
  return checkpoint + ">" + new_name;
}

// One thread at a time; never blocks.
class Renaming {
 public:
  // `former_name` may be empty.
  Renaming(StoreCore& core, StoredCheckpoint stored, std::string former_name);

  // Returns changes that move the checkpoints and then the parked events to this job, or none if it
  // has them all or must wait.
  Changes TakePlace(const Reader& state) const;
  // Whether that would take the place of a paused job. No leader would ever do so.
  bool TakesPausedPlace(const Reader& state) const;
  // Call it before each attempt, with a view for which TakePlace has no changes. Fails with
  // kFailedPrecondition while another name has the job's place.
  absl::Status CheckHasPlace(const Reader& state);

 private:
  // The job has seen that version of a mark since that time on the boot clock.
  struct Sighting {
    std::uint64_t version = 0;
    Duration at = {};
  };

  // Returns the name from which the job should take its checkpoint because of its former name, or
  // an empty text.
  std::string PredecessorIn(const Reader& state, const Stream& stream) const;
  bool IsSibling(const std::string& predecessor, const Stream& stream) const;
  void TakeFromFormer(const Reader& state, const Stream& stream, Changes& changes) const;
  void TakeBack(const Reader& state, const Stream& stream, Changes& changes) const;
  void TakeEventMarks(const Reader& state, const Stream& stream, Changes& changes) const;
  void Announce();

  StoreCore* core_;
  StoredCheckpoint stored_;
  std::string former_name_;
  // Only a job that has started after its renaming goes back, or two would take turns for ever.
  bool may_take_back_ = false;
  std::map<StreamId, Sighting> marks_;
  // A former name waits for as long as heartbeats have this.
  Roster::Announcement announcement_;
};

// Returns changes that remove the job's parked events and then its checkpoints, so commit them
// until they change nothing. The mark of a former name stays, so that a rollback finds its place.
// The former names of a job that is gone need a ResetJob.
Changes RemoveCheckpoints(const Reader& state, const StoredCheckpoint& stored);

}  // namespace engine::inline libhalo
