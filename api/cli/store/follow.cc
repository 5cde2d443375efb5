#include "api/cli/store/follow.h"

#include <algorithm>

#include "api/cli/store/program_records.h"
#include "engine/base/await.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/journal/stored_tails.h"
#include "engine/sqlite/moved_mark.h"
#include "engine/tables/metadata_log.h"

namespace api::cli {

absl::Status FollowedStore::Open() {
  store_.reset();
  if (flags_.data_dir.empty() && !flags_.database_url_file.empty()) {
    // A pipe gives its URL only once.
    ASSIGN_OR_RETURN(const engine::postgres::Options options, DatabaseOptionsOf(flags_));
    flags_.database_url = options.read_url ? "" : options.url;
  }
  ASSIGN_OR_RETURN(store_, OpenStore(flags_, Stores::kAny));
  layout_ = StoreLayout::Of(catalogue());
  return absl::OkStatus();
}

// A data directory is opened anew after it was written to, because what was opened shows one
// moment.
absl::Status FollowedStore::Follow(absl::FunctionRef<absl::Status()> read,
                                   absl::FunctionRef<bool()> waits) {
  // It is taken first, so that a write in between is looked for once too often, and never missed.
  std::string mark = WrittenMark(flags_);
  RETURN_IF_ERROR(Open());
  RETURN_IF_ERROR(read());
  for (auto due = engine::Deadline::After(kLongestFollowingPause); waits();) {
    if (!flags_.data_dir.empty()) {
      store_.reset();  // An open snapshot would keep the server's write-ahead log growing.
    }
    engine::SleepFor(kFollowingPause);
    // No write follows a move, so the read after this one is the last.
    absl::Status present;
    if (!flags_.data_dir.empty()) {
      present = engine::sqlite::CheckNotMoved(flags_.data_dir);
      std::string now = WrittenMark(flags_);
      if (now == mark && !due.HasPassed() && present.ok()) {
        continue;
      }
      mark = std::move(now);
      RETURN_IF_ERROR(Open());
    }
    RETURN_IF_ERROR(read());
    RETURN_IF_ERROR(present);
    due = engine::Deadline::After(kLongestFollowingPause);
  }
  return absl::OkStatus();
}

// A new connection is refused if a stream has been renamed since the store was opened.
absl::StatusOr<std::vector<engine::StreamTail>> FollowedStore::ReadTails() {
  auto tails = engine::postgres::TailsOfStoredStreams(journal(), engine::Deadline::Infinite());
  if (!absl::IsFailedPrecondition(tails.status())) {
    return tails;
  }
  RETURN_IF_ERROR(Open());
  return engine::postgres::TailsOfStoredStreams(journal(), engine::Deadline::Infinite());
}

absl::StatusOr<std::vector<engine::StreamTail>> FollowedStore::Tails() {
  while (true) {
    ASSIGN_OR_RETURN(std::vector<engine::StreamTail> tails, ReadTails());
    std::set<engine::StreamId> unknown;
    bool has_first_record = false;
    for (const engine::StreamTail& tail : tails) {
      if (tail.position == engine::Position::kBeforeFirst) {
        empty_.insert(tail.stream);
      } else if (empty_.erase(tail.stream) > 0) {
        has_first_record = true;
      }
      if (std::ranges::count(catalogue(), tail.stream, &engine::StreamSpec::id) == 0) {
        unknown.insert(tail.stream);
      }
    }
    const bool has_new_stream = has_first_record || !std::ranges::includes(left_out_, unknown);
    if (has_new_stream) {
      RETURN_IF_ERROR(Open());
    }
    left_out_ = std::move(unknown);
    if (!has_new_stream) {
      metadata_end_ = TailOf(tails, engine::kMetadataStream).position;
      return tails;
    }
  }
}

absl::Status FollowedStore::Annotate(std::span<engine::Record> page) {
  RETURN_IF_ERROR(AttachMetadata(journal(), metadata_end_, page, engine::Deadline::Infinite()));
  ASSIGN_OR_RETURN(const bool are_keys, ArePersonKeys(backend(), page));
  if (are_keys) {
    person_keys_.insert(page.front().stream);
  }
  return absl::OkStatus();
}

bool FollowedStore::IsPersonKey(const engine::Record& row) const {
  return person_keys_.contains(row.stream) && (row.flags & engine::kTombstone) == 0;
}

absl::StatusOr<const engine::Record*> FollowedWalk::Peek(engine::Deadline deadline) {
  if (taken_ == page_.size()) {
    ASSIGN_OR_RETURN(std::vector<engine::Record> page,
                     Explained(stream_, walk_.NextPage(deadline)));
    RETURN_IF_ERROR(store_->Annotate(page));
    page_ = std::move(page);
    taken_ = 0;
  }
  return page_.empty() ? nullptr : &page_[taken_];
}

}  // namespace api::cli
