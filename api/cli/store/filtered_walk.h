// FilteredWalk reads the rows of a stream that `--key` and `--since` choose. It reads the first
// page in order, which checks the place from which it goes on, and then searches where it can. One
// thread; blocks.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "api/cli/store/commands.h"
#include "api/cli/store/reading.h"

namespace api::cli {

struct RowFilter {
  // Fails with kInvalidArgument.
  static absl::StatusOr<RowFilter> Of(const CatFlags& flags);

  bool is_set() const { return key.has_value() || since.has_value(); }

  std::optional<std::string> key = {};
  std::optional<engine::Timestamp> since = {};  // A row of exactly this time is chosen too.
};

// `journal` must outlive it.
class FilteredWalk {
 public:
  FilteredWalk(engine::Journal& journal, engine::WalkOptions options, RowFilter filter);

  // Returns the next chosen rows, or none at the end. Fails as a StreamWalk does.
  absl::StatusOr<std::vector<engine::Record>> NextPage(engine::Deadline deadline);

  // The checkpoint after the rows that were too old, if there were any. It is final once NextPage
  // has returned.
  const std::optional<engine::Checkpoint>& after_older() const { return after_older_; }

 private:
  // `row` is the last one of a page.
  absl::Status SearchAfter(const engine::Record& row, engine::Deadline deadline);
  absl::Status FindEventsOfKey(engine::Position after, engine::Deadline deadline);
  absl::StatusOr<std::vector<engine::Record>> ReadFoundEvents(engine::Deadline deadline);

  engine::Journal* journal_;
  engine::WalkOptions options_;
  RowFilter filter_;
  engine::StreamWalk walk_;
  std::optional<engine::Checkpoint> after_older_;
  // Once it is set, it replaces the walk. It has the key's remaining events, the newest first.
  std::optional<std::vector<engine::Position>> found_;
};

}  // namespace api::cli
