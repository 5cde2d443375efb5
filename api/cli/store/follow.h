// FollowedStore reads a store while a program writes to it, and adds streams to it. One thread;
// blocks.

#pragma once

#include <set>

#include <absl/functional/function_ref.h>

#include "api/cli/store/filtered_walk.h"
#include "api/cli/store/reading.h"
#include "api/cli/store/storage.h"
#include "api/cli/store/store_layout.h"

namespace api::cli {

// Call its other functions only from the `read` of Follow.
class FollowedStore {
 public:
  explicit FollowedStore(StorageFlags flags) : flags_(std::move(flags)) {}

  // Opens the store and calls `read`. It calls that again whenever the store may have more, for as
  // long as `waits` returns true. Fails as `read` and OpenStore do, and once it has read all of a
  // directory that has moved. It may then be called again.
  absl::Status Follow(absl::FunctionRef<absl::Status()> read, absl::FunctionRef<bool()> waits);

  // Returns where all streams end. It opens the store again if that has a new one, or if one has
  // got its first record. So the catalogue then has every stream with a record in that cut, under
  // its final name.
  absl::StatusOr<std::vector<engine::StreamTail>> Tails();
  // Gives a program's records their metadata, and notes whether they are persons' keys. REQUIRES:
  // they are checked rows of one stream, and lie within the last result of Tails.
  absl::Status Annotate(std::span<engine::Record> page);
  // Whether an annotated row is a person's key.
  bool IsPersonKey(const engine::Record& row) const;

  // Do not keep these across a call of Tails.
  engine::Engine& backend() const { return *store_; }
  engine::Journal& journal() const { return store_->journal(); }
  const engine::Catalogue& catalogue() const { return journal().catalogue(); }
  const StoreLayout& layout() const { return layout_; }

 private:
  absl::Status Open();
  absl::StatusOr<std::vector<engine::StreamTail>> ReadTails();

  StorageFlags flags_;
  std::unique_ptr<engine::Engine> store_;
  StoreLayout layout_;
  // They have tails, but OpenStore leaves them out of the catalogue, as it does those of a newer
  // server.
  std::set<engine::StreamId> left_out_;
  std::set<engine::StreamId> empty_;  // These can still take another name.
  std::set<engine::StreamId> person_keys_;
  engine::Position metadata_end_ = {};
};

// A walk for MergeWalks whose rows are annotated, and whose failures are Explained. Do not keep it
// across a call of Tails.
class FollowedWalk {
 public:
  FollowedWalk(FollowedStore& store, engine::StreamSpec stream, engine::WalkOptions options,
               RowFilter filter = {})
      : store_(&store),
        stream_(std::move(stream)),
        walk_(store.journal(), std::move(options), std::move(filter)) {}

  absl::StatusOr<const engine::Record*> Peek(engine::Deadline deadline);
  const engine::Record& Take() { return page_[taken_++]; }

  const engine::StreamSpec& stream() const { return stream_; }
  // Works as that of FilteredWalk, once Peek has returned.
  const std::optional<engine::Checkpoint>& after_older() const { return walk_.after_older(); }

 private:
  FollowedStore* store_;
  engine::StreamSpec stream_;
  FilteredWalk walk_;
  std::vector<engine::Record> page_;
  std::size_t taken_ = 0;
};

// A reader that follows a store or a server looks again after this time.
inline constexpr engine::Duration kFollowingPause = std::chrono::milliseconds(500);
// Follow calls `read` at least this often, even if nothing was written.
inline constexpr engine::Duration kLongestFollowingPause = std::chrono::seconds(10);

}  // namespace api::cli
