// HistoryVerifier reads again, in the background, the rows that a start from a snapshot left out:
// damage behind a snapshot is found, though nobody waits for it.
//
// Every row's checksum is compared, and its digest with the row before it, up to the digest that
// the snapshot had. Rows at or below a stream's floor may have gaps; there each row is checked for
// itself.

#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include <absl/status/status.h>

#include "engine/backend/stream_walk.h"
#include "engine/startup/notes.h"

namespace engine::inline libhalo {

// One thread. Each step blocks on the store for one page.
class HistoryVerifier {
 public:
  // `damaged` is called once for each stream that is, with kDataLoss naming stream and position.
  // `journal` must outlive the object. A stream is read only after its cursor in `verified`, if the
  // journal still has that.
  HistoryVerifier(Journal& journal, Cursors through,
                  std::function<void(StreamId stream, const absl::Status& why)> damaged,
                  VerifiedCursors verified = {});

  // Reads and checks the next rows. A store that cannot be read is asked again with the next step.
  // False when everything was read.
  bool Step(Deadline deadline);

  std::uint64_t rows() const { return rows_; }  // Checked so far.
  // How far each stream has been checked that it has begun with.
  const VerifiedCursors& verified() const { return verified_; }

 private:
  absl::StatusOr<StreamCursor> StartOf(StreamId stream, Deadline deadline) const;
  // Returns whether the stream has more rows to check.
  absl::StatusOr<bool> CheckPage(const StreamCursor& through, Deadline deadline);

  Journal& journal_;
  const Cursors through_;
  const std::function<void(StreamId, const absl::Status&)> damaged_;
  const VerifiedCursors verified_before_;
  VerifiedCursors verified_;
  std::size_t stream_ = 0;  // In `through_`.
  std::optional<StreamWalk> walk_;
  std::uint64_t rows_ = 0;
};

}  // namespace engine::inline libhalo
