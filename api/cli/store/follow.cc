#include "api/cli/store/follow.h"

#include <algorithm>

#include "api/cli/store/program_records.h"
#include "engine/base/await.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/journal/stored_tails.h"
#include "engine/sqlite/moved_mark.h"
#include "engine/tables/metadata_log.h"

namespace api::cli {

engine::StreamTail TailOf(std::span<const engine::StreamTail> tails, engine::StreamId stream) {
  const auto tail = std::ranges::find(tails, stream, &engine::StreamTail::stream);
  return tail == tails.end() ? engine::StreamTail() : *tail;
}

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

absl::StatusOr<std::vector<engine::StreamTail>> FollowedStore::Tails() {
  while (true) {
    ASSIGN_OR_RETURN(
        std::vector<engine::StreamTail> tails,
        engine::postgres::TailsOfStoredStreams(journal(), engine::Deadline::Infinite()));
    std::set<engine::StreamId> unknown;
    for (const engine::StreamTail& tail : tails) {
      if (std::ranges::count(catalogue(), tail.stream, &engine::StreamSpec::id) == 0) {
        unknown.insert(tail.stream);
      }
    }
    const bool has_new_stream = !std::ranges::includes(left_out_, unknown);
    if (has_new_stream) {
      RETURN_IF_ERROR(Open());
    }
    left_out_ = std::move(unknown);
    if (!has_new_stream) {
      return tails;
    }
  }
}

absl::StatusOr<std::vector<engine::Record>> FollowedStore::ReadPage(engine::StreamId stream,
                                                                    engine::Position from) {
  const auto never = engine::Deadline::Infinite();
  ASSIGN_OR_RETURN(std::vector<engine::Record> page,
                   journal().ReadStream(stream, from, kRowsAtOnce, never));
  // A damaged flag is reported as such, so this looks only at sound rows.
  const auto has_metadata = [](const engine::Record& row) {
    return (row.flags & engine::kHasMetadata) != 0 && row.checksum == RowChecksum(row);
  };
  if (std::ranges::any_of(page, has_metadata)) {
    ASSIGN_OR_RETURN(const auto tails, Tails());
    RETURN_IF_ERROR(
        AttachMetadata(journal(), TailOf(tails, engine::kMetadataStream).position, page, never));
  }
  ASSIGN_OR_RETURN(const bool are_keys, ArePersonKeys(backend(), page));
  if (are_keys) {
    person_keys_.insert(stream);
  }
  return page;
}

bool FollowedStore::IsPersonKey(const engine::Record& row) const {
  return person_keys_.contains(row.stream) && (row.flags & engine::kTombstone) == 0;
}

}  // namespace api::cli
