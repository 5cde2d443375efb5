// Copies a source into an empty store, and verifies the copy before it commits. Sources know
// nothing of backends, and targets nothing of formats. One thread; calls block.

#pragma once

#include <functional>

#include "engine/backend/load.h"

namespace api::importing {

struct Report {
  // Only the audit is listed with a count of zero.
  void AddCount(const std::string& name, std::uint64_t count);
  // Counts something that the target has no place for, unless the count is zero.
  void LeaveOut(std::uint64_t count, const std::string& what);
  std::string Text(bool is_dry_run) const;
  std::string Json(bool is_dry_run) const;

  using Counts = std::vector<std::pair<std::string, std::uint64_t>>;
  Counts copied;
  Counts skipped;                    // These count lines by file.
  std::vector<std::string> ignored;  // These files hold no data.
  Counts left_out;
  std::vector<std::string> notes;
  // These are the state digests that `halo replay` prints. The JSON form always has them.
  Counts digests;
  bool shows_digests = false;
  std::string audit_head;
  bool is_new_store = false;  // The source is another program's, and has no journal to copy.
};

// A source gives its content to `sink`, and stamps new records with `now`. If it reports no counts
// of its own, the report lists the rows of each stream and table.
using Source = std::function<absl::Status(engine::LoadSink& sink, engine::Timestamp now, Report&)>;

// Without a target it only reads and checks the source. It calls `commit` on the verified target.
absl::StatusOr<Report> Import(
    const Source& source, engine::Loader* target,
    const std::function<absl::Status(engine::Loader&)>& commit = &engine::Loader::Commit);

// Commits a store that has only its id, and returns that.
absl::StatusOr<std::string> BeginEmptyStore(engine::Loader& target);

// Names from a source must not control the terminal.
std::string OnOneLine(std::string text);

// Puts `place` before the message of an error.
absl::Status At(const std::string& place, const absl::Status& status);

}  // namespace api::importing
