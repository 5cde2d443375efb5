#include "api/cli/store/reading.h"

#include <algorithm>

#include "api/cli/core/terminal.h"
#include "engine/backend/row_damage.h"

namespace api::cli {

engine::StreamTail TailOf(std::span<const engine::StreamTail> tails, engine::StreamId stream) {
  const auto tail = std::ranges::find(tails, stream, &engine::StreamTail::stream);
  return tail == tails.end() ? engine::StreamTail() : *tail;
}

engine::Checkpoint EndOfStream(std::span<const engine::StreamTail> tails, engine::StreamId stream) {
  const engine::StreamTail tail = TailOf(tails, stream);
  return {tail.position, tail.digest};
}

absl::Status CheckNotRenamed(const engine::Catalogue& catalogue, const engine::StreamSpec& named) {
  const auto stored = std::ranges::find(catalogue, named.id, &engine::StreamSpec::id);
  if (stored == catalogue.end() || stored->name == named.name) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError("the stream " + Printable(named.name) + " is now called " +
                                       Printable(stored->name) + "; name that in --stream");
}

absl::Status LostRecordsError(const std::string& stream) {
  return absl::AbortedError("history changed: stream " + Printable(stream) +
                            " has lost records, as after a restore, or a checkpoint is of another "
                            "stream or store");
}

absl::Status Explained(const engine::StreamSpec& stream, const absl::Status& status) {
  return engine::IsHistoryChanged(status) ? LostRecordsError(stream.name)
                                          : engine::WithStreamName({stream}, status);
}

absl::StatusOr<std::vector<engine::Record>> NextPageOf(engine::StreamWalk& walk,
                                                       engine::Deadline deadline) {
  std::vector<engine::Record> page;
  do {
    const absl::StatusOr<const engine::Record*> row = walk.Next(deadline);
    RETURN_IF_ERROR(page.empty() ? row.status() : absl::OkStatus());
    if (row.value_or(nullptr) == nullptr) {
      break;
    }
    page.push_back(**row);
  } while (!walk.needs_page());
  return page;
}

}  // namespace api::cli
