// Projection is what a fold looks like to the engine: records in, an immutable image out.
//
// A projection folds one stream in memory. It knows no SQL, no HTTP and no clock. Its owner, the
// follower (engine/follower.h), is the only one to call `Apply` and `Publish`; everyone else sees
// the published images, through a view.

#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>

#include <absl/functional/function_ref.h>
#include <absl/status/statusor.h>

#include "engine/backend/journal.h"
#include "engine/state/snapshot_header.h"

namespace engine::inline libhalo {

// A saved state is a sequence of parts, each as large as one record at most, and a little.
inline constexpr std::size_t kMaxStatePartBytes = kMaxRecordBytes + 4096;
// Takes the parts of a state, in order; an error ends the saving with it.
using StatePartSink = std::function<absl::Status(std::string_view part)>;

// The SavedVersion of a stream that keeps its state by itself (Projection::Resume), or is replayed
// at each start. A snapshot has only its cursor.
inline constexpr std::uint32_t kSavedElsewhere = 0x7FFF'FFFF;

class Projection;

// The state of one projection at one position. Immutable: held by any number of readers for as
// long as they like, read without locks.
class ProjectionImage {
 public:
  virtual ~ProjectionImage() = default;

  // Equal for equal states, on every replica and backend: kept incrementally, independent of the
  // order in which keys were written.
  virtual std::uint64_t StateDigest() const = 0;

  // Hands the whole state to `sink`, in parts that Projection::Load of the same fold version takes
  // in the same order. Reads the image alone, so the projection goes on meanwhile. Fails as the
  // sink does. Bytes of each projection: docs/formats/snapshot.md.
  virtual absl::Status Save(const StatePartSink& sink) const = 0;

  // A snapshot stores this number with the state, and only a projection whose images return the
  // same number loads it.
  virtual std::uint32_t SavedVersion(std::uint32_t fold_version) const { return fold_version; }

  // Is asked about a state that another build has saved. Returns false if this build is seen to
  // fold the same records to another state. Blocks, and fails if the journal cannot be asked.
  virtual absl::StatusOr<bool> AgreesWith(Journal& /*journal*/, Deadline /*deadline*/) const {
    return true;
  }

  // Returns a projection that goes on from this state and leaves the original alone, or null if
  // that is not cheap. It gets records that may never commit (Proposal::shares_commit).
  virtual std::unique_ptr<Projection> Fork() const;
};

// One thread (the follower serialises).
class Projection {
 public:
  virtual ~Projection() = default;

  virtual StreamId stream() const = 0;

  // Raised whenever the same records fold to another state, or a state is saved in other bytes;
  // digests and saved states are good only within one.
  virtual std::uint32_t fold_version() const = 0;

  // Folds the next record of the stream, whose checksum, digest and position have been checked.
  // Never judges business rules: writers did, under the lock.
  //
  // Fails with kDataLoss when the payload cannot be decoded or is of an unknown type that may not
  // be skipped; the state is as before the call then. Fails with kUnavailable when the projection's
  // own files do.
  virtual absl::Status Apply(const Record& record) = 0;

  // Goes on from a state that the projection has saved by itself, if `is_usable` accepts its
  // cursor, and otherwise drops that state. Returns where the stream stands. Blocks. Fails as
  // `is_usable` does, and with kUnavailable. REQUIRES: nothing was applied.
  //
  // `is_usable` also gets the state itself if another build has saved it, and otherwise null.
  using IsUsable = absl::FunctionRef<absl::StatusOr<bool>(const StreamCursor& saved,
                                                          const ProjectionImage* of_other_build)>;
  virtual absl::StatusOr<SavedStream> Resume(IsUsable /*is_usable*/) { return SavedStream(); }

  // After Resume, this says that nobody looks at the state before FoldDeferred or Reset, so Apply
  // may put its work off. `cancelled` is null or lives until then.
  virtual void AllowDeferring(const std::atomic<bool>* /*cancelled*/) {}
  // Does that work. Blocks. After an error, Reset and replay the stream again. That replay puts
  // nothing off, so it meets a refusal at its record.
  virtual absl::Status FoldDeferred() { return absl::OkStatus(); }

  // Is asked when a replay has reached the end of the stream. kDataLoss stops the stream: the
  // records were each in order, but together they are not a whole history.
  virtual absl::Status CheckReplayed() { return absl::OkStatus(); }

  // The state as it is now. Costs the same however large the state is.
  virtual std::shared_ptr<const ProjectionImage> Publish() = 0;

  // Takes the next part of a saved state, instead of the records that led to it. REQUIRES: nothing
  // was applied since construction or Reset.
  //
  // Fails with kDataLoss for bytes that no image of this fold version saves; Reset then.
  virtual absl::Status Load(std::string_view part) = 0;

  // Is asked after the last part. An error means that the saved state lacks something; Reset then.
  virtual absl::Status CheckLoaded() const { return absl::OkStatus(); }

  // Back to the state before the first record. Images that were published stay as they are.
  virtual void Reset() = 0;

  // Prepares to fold only the newest records, until Reset. Returns an empty projection that will
  // fold all records and then replace this one, or null if the state is useless without them.
  // Both must have the same state digest. REQUIRES: nothing was applied.
  virtual std::unique_ptr<Projection> BeginPartial() { return nullptr; }
};

inline std::unique_ptr<Projection> ProjectionImage::Fork() const {
  return nullptr;
}

}  // namespace engine::inline libhalo
