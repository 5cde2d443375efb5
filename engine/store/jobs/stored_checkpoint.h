// The place of a job in its streams. The store has one row with a Checkpoint for each of those.

#pragma once

#include "engine/store/core.h"
#include "engine/tables/view_reader.h"

namespace engine::inline libhalo {

struct StoredCheckpoint {
  std::string KeyOf(const Stream& stream) const { return job + "/" + stream.name(); }
  std::vector<std::string> Keys() const;

  MergedCheckpoint Get(const Reader& state) const;
  bool IsSet(const Reader& state) const;
  absl::Status Put(ViewReader& state, const MergedCheckpoint& checkpoint) const;
  absl::Status PutUnlessSet(ViewReader& state,
                            absl::FunctionRef<Checkpoint(const Stream&)> start_in) const;

  const Stream& StreamOf(const Record& event) const {
    return *std::ranges::find(streams, event.stream, &Stream::id);
  }
  // Names the event in an error.
  std::string Describe(const Record& event) const;

  std::string job;
  std::vector<Stream> streams;
  std::string lease = {};
};

// Fails with kInvalidArgument unless a job may have that name and follow those streams.
absl::StatusOr<StoredCheckpoint> CheckpointOfJob(StoreCore& core, const std::string& name,
                                                 std::vector<Stream> events);

// A subscriber's lease ends with the names of its streams. Returns those streams by the keys of
// their checkpoints, or nothing if the catalogue lacks one.
std::map<std::string, StreamId> StreamsOfLease(const Catalogue& catalogue,
                                               const std::string& lease);

// A job that another name has taken over keeps this as its checkpoint. No stream reaches it.
inline Checkpoint MarkOfRenaming() {
  return {Position{INT64_MAX}, Digest::kEmpty};
}
inline bool IsMarkOfRenaming(const void* checkpoint) {
  return checkpoint != nullptr && *static_cast<const Checkpoint*>(checkpoint) == MarkOfRenaming();
}

// A job has no checkpoint before its first commit. So that ResetJob in another process knows the
// job even then, its leader puts a row with this key into KeyValue.
inline std::string StartMarkOf(const std::string& checkpoint) {
  return "job-started/" + checkpoint;
}

}  // namespace engine::inline libhalo
