// The record of a parked event has four lines: the job, the stream, the checkpoint and the error.
// The error may have further lines.

#include "engine/job.h"

#include <array>

#include "engine/base/status_macros.h"

namespace engine::inline libhalo {

std::string ParkedEvent::ToString() const {
  return job + "\n" + stream + "\n" + before.ToString() + "\n" + error;
}

absl::StatusOr<ParkedEvent> ParkedEvent::Parse(std::string_view payload) {
  std::array<std::string, 3> lines;
  for (std::string& line : lines) {
    const std::size_t end = payload.find('\n');
    if (end == std::string_view::npos) {
      return absl::InvalidArgumentError("the record is no parked event");
    }
    line = payload.substr(0, end);
    payload.remove_prefix(end + 1);
  }
  ASSIGN_OR_RETURN(const Checkpoint before, Checkpoint::Parse(lines[2]));
  return ParkedEvent{lines[0], lines[1], before, std::string(payload)};
}

}  // namespace engine::inline libhalo
