#include "engine/state/view.h"

#include <algorithm>

#include "engine/base/guard.h"
#include "engine/base/reason.h"

namespace engine::inline libhalo {

const StreamView* View::Find(StreamId stream) const {
  const auto found =
      std::find_if(streams.begin(), streams.end(),
                   [stream](const StreamView& candidate) { return candidate.stream == stream; });
  return found == streams.end() ? nullptr : &*found;
}

Cursors View::cursors() const {
  Cursors cursors;
  cursors.reserve(streams.size());
  for (const StreamView& stream : streams) {
    const bool is_read = stream.health.ok() || stream.rebuilding == Rebuilding::kRefolded ||
                         stream.rebuilding == Rebuilding::kWithheld;
    if (GUARD("view.stopped-streams", is_read)) {
      cursors.push_back({stream.stream, stream.position, stream.digest});
    }
  }
  return cursors;
}

absl::Status View::Whole() const {
  for (const StreamView& stream : streams) {
    if (stream.rebuilding != Rebuilding::kNo) {
      return stream.health;
    }
  }
  return absl::OkStatus();
}

absl::Status RecoveringError() {
  return WithReason(Reason::kRecovering,
                    absl::UnavailableError(std::string(Sentence(Reason::kRecovering))));
}

absl::Status BackfillError() {
  return WithReason(Reason::kBackfill,
                    absl::UnavailableError(std::string(Sentence(Reason::kBackfill))));
}

}  // namespace engine::inline libhalo
