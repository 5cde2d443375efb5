// KeyHistory tells what a resource, or its conditions, were after a given transaction.
//
// The journal has no index by key, and a view has only the newest state. This class indexes the
// records between the oldest transaction that it was asked about and the view. A key without a
// record in that span had the state that the view has.
//
// One thread. Calls block on the store for records that are not in memory.

#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>

#include <absl/status/statusor.h>

#include "api/feed/backlog.h"
#include "api/replica/store.h"
#include "projections/resources/entry.h"
#include "projections/statuses/entry.h"

namespace api {

// All entries are null if the key had no state. Otherwise the key decides which one is set.
struct KeyState {
  engine::Position position = engine::Position::kBeforeFirst;
  std::shared_ptr<const projections::ResourceEntry> resource = {};
  std::shared_ptr<const projections::StatusEntry> conditions = {};
  std::shared_ptr<const projections::RenewalEntry> renewal = {};
  // The conditions come from an image, in which a renewal has replaced their stored times.
  bool is_renewed = false;
};

class KeyHistory {
 public:
  // `stream` is `resources` or `statuses`. The keys of single adapters are not indexed.
  KeyHistory(Store& store, Backlogs& backlogs, engine::StreamId stream)
      : store_(store), backlogs_(backlogs), stream_(stream) {}

  // Forgets everything, so that the next Cover starts from its view.
  void Clear();
  // Returns the number of records that the index spans once it reaches `view`.
  std::uint64_t SpanTo(const engine::View& view) const;

  // Extends the index until it knows the states from transaction `first` to `view`, or as many as
  // compaction has left. Returns false if `turn` passed before that; the next call goes on.
  // Fails as Backlogs::Read does. REQUIRES: the stream is healthy, and views never get older.
  absl::StatusOr<bool> Cover(const engine::View& view, engine::Tx first, engine::Deadline turn);

  // Keeps a covered record of the stream, so that StateAt need not read it again. Fails with
  // kUnavailable if it is of another history than the view.
  absl::Status Offer(const engine::Record& row);

  // Fails with kOutOfRange if compaction has removed that state. REQUIRES: Cover returned true.
  absl::StatusOr<KeyState> StateAt(const std::string& key, engine::Tx tx);
  // The same for the conditions of a resource, with the times that they had then.
  absl::StatusOr<KeyState> ConditionsAt(const std::string& id, engine::Tx tx);

 private:
  struct Cached {
    KeyState state;
    std::size_t bytes = 0;
  };

  std::uint64_t low() const { return engine::Raw(high_.position) - digests_.size(); }
  void StartAt(const engine::StreamView& view);
  absl::Status ReadNewer();
  absl::Status Append(const engine::Record& row);
  absl::StatusOr<bool> ReadOlder();
  absl::Status Prepend(const engine::Record& row);
  RecentPtr InMemory(std::uint64_t position) const;
  KeyState InImage(const std::string& key) const;
  absl::StatusOr<KeyState> LoadState(const std::string& key, engine::Position position);
  absl::StatusOr<KeyState> LoadStored(const std::string& key, engine::Position position);
  absl::Status RememberFromImage(const std::string& key);
  absl::StatusOr<KeyState> Remember(const engine::Record& row, bool is_renewed = false);

  Store& store_;
  Backlogs& backlogs_;
  const engine::StreamId stream_;
  std::shared_ptr<const engine::ProjectionImage> image_;  // It lies between low() and `high_`.
  engine::StreamCursor high_;
  std::deque<engine::Digest> digests_;  // The indexed records follow low().
  // The checksum of the oldest indexed record links it to the one before.
  engine::Record oldest_row_;
  engine::Tx known_from_ = engine::Tx::kBeforeFirst;
  // Each key's position after each transaction. Transaction 0 stands for the time before those.
  std::unordered_map<std::string, std::map<engine::Tx, engine::Position>> positions_;

  std::set<std::string> kinds_;  // Cached entries point here.
  projections::search::SpecPaths paths_;
  std::unordered_map<engine::Position, Cached> cache_;
  std::deque<engine::Position> cache_order_;
  std::size_t cache_bytes_ = 0;
};

}  // namespace api
