#include "engine/startup/snapshot_writer.h"

#include <algorithm>

#include "engine/base/status_macros.h"

namespace engine::inline libhalo {
namespace {

// It reads the stream's parts while they are written.
class CopiedImage final : public ProjectionImage {
 public:
  CopiedImage(SnapshotReader& reader, const SavedStream& saved, bool is_kept)
      : reader_(&reader), saved_(saved), is_kept_(is_kept) {}

  std::uint64_t StateDigest() const override { return is_kept_ ? saved_.state_digest : 0; }
  absl::Status Save(const StatePartSink& sink) const override {
    SnapshotReader& reader = *reader_;
    return reader.ReadStream(saved_.cursor.stream, [&](std::string_view part) {
      return is_kept_ ? sink(part) : absl::OkStatus();
    });
  }

 private:
  SnapshotReader* const reader_;
  const SavedStream saved_;
  const bool is_kept_;
};

}  // namespace

View ViewWithStatesOf(SnapshotReader& reader, const std::vector<StreamId>& kept) {
  View view;
  view.tx = reader.header().tx;
  for (const SavedStream& saved : reader.header().streams) {
    const bool is_kept = std::ranges::count(kept, saved.cursor.stream) > 0;
    view.streams.push_back({.stream = saved.cursor.stream,
                            .position = saved.cursor.position,
                            .digest = saved.cursor.digest,
                            .tx = saved.tx,
                            .at = saved.at,
                            .fold_version = is_kept ? saved.fold_version : kSavedElsewhere,
                            .health = absl::OkStatus(),
                            .image = std::make_shared<CopiedImage>(reader, saved, is_kept)});
  }
  return view;
}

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
