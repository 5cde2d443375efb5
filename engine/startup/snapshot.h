// Snapshots: local files of a replica, so that its start costs what the live state and the
// journal's tail cost, not what the history costs.
//
// A snapshot is a shortcut and never an authority. It is used only when every byte of it is
// intact, it is of this program's fold versions, the store's journal has the same digest at each
// of its positions, and what was loaded has the state digest that was saved; in every other case
// the next older one is tried, and then the rows are read. A stream that was compacted past its
// position, or has another ProjectionImage::SavedVersion, is left out and replayed alone.
// Format: docs/formats/snapshot.md.
//
// A snapshot with rows that the store lacks proves that history was lost. It is renamed to
// `lost-<its name>-<16 hex digits>`, and no start uses it again. Whoever recovers from the loss
// reads it with Load, and removes it.
//
// Files are called `snapshot-<lane>-<tx, 16 hex digits>`; a lane is one follower (`main`,
// `audit`). They are written under a name that ends in `.tmp`, synced and renamed. One replica has
// a directory to itself; a file that another one writes there is refused by its digests.
//
// Each build of a program on the library saves a *series* of its own, `main-<16 hex digits>`, so
// that a rollback finds its snapshots. The lane's plain name is a series too. A call that takes a
// lane works on that one series, unless it says otherwise.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include "engine/backend/journal.h"
#include "engine/base/disk.h"
#include "engine/startup/snapshot_format.h"
#include "engine/state/follower.h"
#include "engine/state/view.h"

namespace engine::inline libhalo {

struct SnapshotFile {
  Tx tx;
  std::string series;
  std::string name;
};

struct RestoredSnapshot : SnapshotHeader {
  SnapshotFile file;
};

// Thread-compatible. Calls block on the disk.
class SnapshotDirectory {
 public:
  // How many snapshots of a lane are kept.
  static constexpr std::size_t kKept = 2;

  // Makes `path`, of mode 0700, when it is missing; the directory above must exist. `disk` must
  // outlive the object. Fails with kUnavailable.
  static absl::StatusOr<SnapshotDirectory> Open(const std::string& path, Disk& disk = SystemDisk());

  // Saves `view` and removes all of the lane's snapshots but this one and the newest older one.
  // Reads the view alone: nothing waits for it.
  //
  // Fails with kFailedPrecondition when a stream of the view is stopped, with kUnavailable or
  // kInternal when the disk refused: the older snapshots are as they were then.
  absl::Status Save(const std::string& lane, const View& view) const;

  // Removes the lane's snapshots before `tx`, and its unfinished ones. Fails with kUnavailable.
  absl::Status RemoveBefore(const std::string& lane, Tx tx) const;

  // An empty file named `store-ID` says whose snapshots these are, even while there are none. The
  // first returns an empty text if there is no such file. Both fail with kUnavailable.
  absl::StatusOr<std::string> ReadStoreId() const;
  absl::Status SaveStoreId(const std::string& id) const;

  // The lane's snapshots, oldest first. Fails with kUnavailable.
  absl::StatusOr<std::vector<Tx>> List(const std::string& lane) const;
  // The same for all its series.
  absl::StatusOr<std::vector<SnapshotFile>> ListAll(const std::string& lane) const;

  // Leaves a snapshot only the states of `streams`, and the cursors of the others. Fails as Save
  // and SnapshotReader do.
  absl::Status KeepStatesOf(const std::string& name, const std::vector<StreamId>& streams) const;

  // Puts the newest snapshot that holds into `follower`, which has folded nothing yet, and returns
  // its header; empty when there is none, and the reason of each refusal is logged. A stream that
  // was left out stands before its first row, in the follower and in the header.
  //
  // Of several series it takes the one that spares the most rows, with a lead for `own_series`.
  //
  // A snapshot of a lost history is kept, and each stream that differs is reported once
  // (ReportHistoryChange). Asks the store for one row a stream. Fails with kUnavailable or
  // kDeadlineExceeded when the store cannot be asked.
  absl::StatusOr<std::optional<RestoredSnapshot>> Restore(const std::string& lane,
                                                          Follower& follower, Journal& journal,
                                                          Deadline deadline,
                                                          const std::string& own_series = {}) const;

  // Keeps the snapshots of a lost history in all series, and reports nothing. Call it after a
  // change of history was reported elsewhere, and before Save would remove them. Fails as Restore
  // does.
  absl::Status KeepLost(const std::string& lane, Journal& journal, Deadline deadline) const;

  // Keeps a view that a follower has dropped, whatever the health of its streams, under the name
  // of a lost snapshot with the ending kDroppedEnding. Fails as Save does when the disk refuses.
  static constexpr std::string_view kDroppedEnding = "-dropped";
  absl::Status SaveDropped(const std::string& lane, View view) const;
  // All series' files of lost histories, also unfinished ones. Fails with kUnavailable.
  absl::StatusOr<std::vector<std::string>> ListLost(const std::string& lane) const;
  static std::string NameOf(const std::string& lane, Tx tx);

  // These two read a file without asking the store. Load puts it into `follower`, which has folded
  // nothing yet, and leaves out the streams of other fold versions. They fail as LoadSnapshot does.
  absl::StatusOr<SnapshotHeader> ReadHeader(const std::string& name) const;
  absl::Status Load(const std::string& name, Follower& follower, const Catalogue& catalogue) const;
  // Loads only the stream of `projection`, whichever other streams the file has, and nothing if the
  // file lacks that stream in its fold version. Fails as SnapshotReader and Projection::Load do.
  absl::Status LoadStream(const std::string& name, Projection& projection) const;
  // Fails with kUnavailable.
  absl::Status Remove(const std::string& name) const;

  const std::string& path() const { return path_; }

 private:
  struct Candidate;

  SnapshotDirectory(std::string path, Disk& disk, Fd fd)
      : path_(std::move(path)), disk_(&disk), fd_(std::move(fd)) {}

  absl::StatusOr<Fd> OpenFile(const std::string& name) const;
  absl::StatusOr<std::vector<SnapshotFile>> ListBestFirst(const std::string& lane,
                                                          const View& empty,
                                                          const std::string& own_series) const;
  absl::Status Write(const std::string& name, const View& view) const;
  absl::StatusOr<Candidate> Examine(const std::string& name, Journal& journal,
                                    Deadline deadline) const;
  void Keep(const std::string& name, const Candidate& lost) const;
  void Prune(const std::string& lane, Tx newest) const;

  std::string path_;
  Disk* disk_;
  Fd fd_;
};

// Whether the journal has, at the position of every stream, the row with the saved digest.
//
// Fails with kFailedPrecondition, naming stream and position, when it has another one, ends before
// it or was compacted past it; as Journal::Tails does when it cannot be asked.
absl::Status CheckAgrees(Journal& journal, const SnapshotHeader& header, Deadline deadline);

// Loads the snapshot in the file `fd` into `follower`, which has folded nothing yet, without
// asking any store. All or nothing: after a failure the follower is as it was.
//
// Fails as SnapshotReader does, with kFailedPrecondition when it is of other streams or fold
// versions, and with kDataLoss when it loads to another state digest than was saved.
absl::StatusOr<SnapshotHeader> LoadSnapshot(int fd, Follower& follower);

// Opens a snapshot by its path, for tools; nullopt when `path` is a file of another kind.
// Fails with kUnavailable.
absl::StatusOr<std::optional<Fd>> OpenIfSnapshot(const std::string& path);

}  // namespace engine::inline libhalo
