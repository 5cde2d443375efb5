#include "engine/startup/snapshot_writer.h"

#include "engine/base/status_macros.h"
#include "engine/startup/snapshot_format.h"

namespace engine::inline libhalo {

absl::Status WriteSnapshot(const View& view, const SnapshotSink& sink) {
  SnapshotHeader header{.tx = view.tx, .streams = {}};
  for (const StreamView& stream : view.streams) {
    header.streams.push_back({.cursor = {stream.stream, stream.position, stream.digest},
                              .tx = stream.tx,
                              .at = stream.at,
                              .fold_version = stream.image->SavedVersion(stream.fold_version),
                              .state_digest = stream.image->StateDigest()});
  }
  SnapshotEncoder encoder;
  RETURN_IF_ERROR(sink(encoder.Header(header)));
  for (const StreamView& stream : view.streams) {
    RETURN_IF_ERROR(stream.image->Save(
        [&](std::string_view part) { return sink(encoder.Add(stream.stream, part)); }));
  }
  return sink(encoder.Finish());
}

}  // namespace engine::inline libhalo
