// OrderedRows reads several streams of a store in the order of their writes, and notices if it
// would miss a record. One thread; blocks.

#pragma once

#include <deque>

#include <absl/functional/function_ref.h>

#include "engine/backend/journal.h"
#include "engine/checkpoint.h"

namespace api::cli {

class OrderedRows {
 public:
  // It gets the row that checkpoint() has just passed, and returns whether to go on.
  using Visit = absl::FunctionRef<absl::StatusOr<bool>(const engine::Record& row)>;

  // Compaction leaves gaps below a stream's floor. A reader that began below a floor may pass them
  // for as long as that floor stays. So name that floor if you know it.
  void Add(engine::StreamSpec stream, engine::Checkpoint after, engine::Floor began_below = {});

  // Visits the rows up to `tails`. If `visit` has had enough, it still gets the rest of that write.
  // Returns whether it has reached the tails. Fails with kAborted if a stream's history has
  // changed, with kOutOfRange if compaction has removed an unread record, and as the journal does.
  absl::StatusOr<bool> Read(engine::Journal& journal, std::span<const engine::StreamTail> tails,
                            Visit visit);

  const engine::MergedCheckpoint& checkpoint() const { return checkpoint_; }
  // Whether it has yet to reach a floor below which it began. Until then it has left out rows
  // without having visited those that replaced them, and a restore could bring the former back.
  bool is_below_a_floor() const;

 private:
  struct Feed {
    engine::StreamSpec stream;
    engine::Floor began_below;
    engine::Position end = {};
    std::deque<engine::Record> rows = {};  // They follow the checkpoint.
  };

  absl::Status Begin(Feed& feed, const engine::StreamTail& tail) const;
  absl::Status ReadPage(engine::Journal& journal, Feed& feed) const;

  std::vector<Feed> feeds_;  // They are in the order of their numbers.
  engine::MergedCheckpoint checkpoint_;
};

// Reads a page of a stream, with the metadata of a program's records. Fails as the journal does.
absl::StatusOr<std::vector<engine::Record>> ReadPageWithMetadata(engine::Journal& journal,
                                                                 engine::StreamId stream,
                                                                 engine::Position from);

// Returns the end of a stream that has no rows if `tails` lacks it.
engine::StreamTail TailOf(std::span<const engine::StreamTail> tails, engine::StreamId stream);

}  // namespace api::cli
