#include "api/cli/store/filtered_walk.h"

#include <algorithm>

#include "api/cli/store/time_flag.h"
#include "engine/base/status_macros.h"

namespace api::cli {
namespace {

// A record can have a megabyte, and ReadRowsAt does not end a page at a size.
constexpr std::size_t kFoundEventsOfPage = 100;

}  // namespace

absl::StatusOr<RowFilter> RowFilter::Of(const CatFlags& flags) {
  RowFilter filter{.key = flags.key};
  if (flags.key && flags.key->empty()) {
    return absl::InvalidArgumentError("--key must not be empty");
  }
  if (flags.since) {
    ASSIGN_OR_RETURN(filter.since, ReadTimeFlag("--since", *flags.since));
  }
  return filter;
}

FilteredWalk::FilteredWalk(engine::Journal& journal, engine::WalkOptions options, RowFilter filter)
    : journal_(&journal),
      options_(std::move(options)),
      filter_(std::move(filter)),
      walk_(journal, options_) {}

absl::StatusOr<std::vector<engine::Record>> FilteredWalk::NextPage(engine::Deadline deadline) {
  while (!found_) {
    ASSIGN_OR_RETURN(std::vector<engine::Record> page, NextPageOf(walk_, deadline));
    if (page.empty() || !filter_.is_set()) {
      return page;
    }
    const engine::Record last = page.back();
    std::vector<engine::Record> chosen;
    for (engine::Record& row : page) {
      if (filter_.since && row.at < *filter_.since) {
        after_older_ = engine::Checkpoint::After(row);
      } else if (!filter_.key || row.key == *filter_.key) {
        chosen.push_back(std::move(row));
      }
    }
    // A page that ends early ends before a damaged row, which the next call reports.
    if (last.position < options_.last.position && walk_.needs_page()) {
      RETURN_IF_ERROR(SearchAfter(last, deadline));
    }
    if (!chosen.empty()) {
      return chosen;
    }
  }
  return ReadFoundEvents(deadline);
}

absl::Status FilteredWalk::SearchAfter(const engine::Record& row, engine::Deadline deadline) {
  const auto is_older = [this](const engine::Record& one) {
    return filter_.since && one.at < *filter_.since;
  };
  if (is_older(row)) {
    ASSIGN_OR_RETURN(const std::optional<engine::Record> last_older,
                     FindLastRow(*journal_, row.stream, {row.position, options_.last.position},
                                 deadline, is_older));
    after_older_ = engine::Checkpoint::After(last_older.value_or(row));
    options_.after = BoundAt(*after_older_);
    walk_ = engine::StreamWalk(*journal_, options_);
    return absl::OkStatus();
  }
  // A removal ends the links between a key's states, so only events can be found through them.
  if (filter_.key && (row.flags & engine::kEventRecord) != 0) {
    // An EventLog has no keys.
    return FindEventsOfKey(row.key.empty() ? options_.last.position : row.position, deadline);
  }
  return absl::OkStatus();
}

// The journal has no index of keys. So this reads backwards up to the key's newest event, which
// links to the one before it.
absl::Status FilteredWalk::FindEventsOfKey(engine::Position after, engine::Deadline deadline) {
  engine::Position newest = engine::Position::kBeforeFirst;
  const auto note = [&](const engine::Record& row) -> absl::StatusOr<bool> {
    newest = row.key == filter_.key ? row.position : newest;
    return true;
  };
  for (engine::WalkBound last = options_.last;
       newest == engine::Position::kBeforeFirst && last.position > after;) {
    const std::uint64_t rows =
        std::min<std::uint64_t>(Raw(last.position) - Raw(after), engine::kWalkPageRows);
    const engine::WalkBound before{engine::Position{Raw(last.position) - rows}};
    engine::StreamWalk page(*journal_, {.stream = options_.stream, .after = before, .last = last});
    RETURN_IF_ERROR(page.ForEach(deadline, note));
    last = before;
  }
  std::vector<engine::Position> found;
  while (newest > after) {
    ASSIGN_OR_RETURN(
        const std::vector<engine::Record> rows,
        ReadKeyRows(*journal_, options_.stream, newest, engine::kWalkPageRows, deadline));
    for (const engine::Record& row : rows) {
      if (row.position > after) {
        found.push_back(row.position);
      }
    }
    newest = rows.back().previous;
  }
  found_ = std::move(found);
  return absl::OkStatus();
}

absl::StatusOr<std::vector<engine::Record>> FilteredWalk::ReadFoundEvents(
    engine::Deadline deadline) {
  std::vector<engine::Position> positions;
  while (found_ && !found_->empty() && positions.size() < kFoundEventsOfPage) {
    positions.push_back(found_->back());
    found_->pop_back();
  }
  std::vector<engine::Record> page;
  const auto add = [&](const engine::Record& row) -> absl::StatusOr<bool> {
    if (row.key != filter_.key) {
      return engine::MarkedAsHistoryChanged("another key has the position now");
    }
    page.push_back(row);
    return true;
  };
  RETURN_IF_ERROR(ReadRowsAt(*journal_, options_.stream, std::move(positions), deadline, add));
  return page;
}

}  // namespace api::cli
