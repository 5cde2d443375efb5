// OrderedRows reads several streams of a store in the order of their writes, and notices if it
// would miss a record. One thread; blocks.

#pragma once

#include <deque>

#include <absl/functional/function_ref.h>

#include "api/cli/store/follow.h"
#include "engine/checkpoint.h"

namespace api::cli {

class OrderedRows {
 public:
  // It gets the row that checkpoint() has just passed, and returns whether to go on.
  using Visit = absl::FunctionRef<absl::StatusOr<bool>(const engine::Record& row)>;

  // Compaction leaves gaps below a stream's floor. A reader from the start may pass them for as
  // long as that floor stays. With kAll it passes any, so it must find out by itself which of the
  // rows that it has visited were replaced, and Read may end before a tail that was compacted.
  enum class Gaps { kOfFirstFloor, kAll };

  OrderedRows() = default;
  explicit OrderedRows(Gaps passes) : passes_(passes) {}

  void Add(engine::StreamSpec stream, engine::Checkpoint after);

  // Visits the rows up to `tails`. If `visit` has had enough, it still gets the rest of that write.
  // Returns whether it has reached the tails. Fails with kAborted if a stream's history has
  // changed, with kOutOfRange if compaction has removed an unread record, and as the journal does.
  absl::StatusOr<bool> Read(FollowedStore& store, std::span<const engine::StreamTail> tails,
                            Visit visit);

  const engine::MergedCheckpoint& checkpoint() const { return checkpoint_; }
  // Whether it has yet to reach a floor below which it began. Until then it has left out rows
  // without having visited those that replaced them, and a restore could bring the former back.
  bool is_below_a_floor() const;

 private:
  struct Feed {
    engine::StreamSpec stream;
    engine::Floor began_below = {};
    engine::Position end = {};
    std::deque<engine::Record> rows = {};  // They follow the checkpoint.
  };

  absl::Status Begin(Feed& feed, const engine::StreamTail& tail) const;
  absl::Status ReadPage(FollowedStore& store, Feed& feed) const;

  Gaps passes_ = Gaps::kOfFirstFloor;
  std::vector<Feed> feeds_;  // They are in the order of their numbers.
  engine::MergedCheckpoint checkpoint_;
};

}  // namespace api::cli
