// Past: what resources were at an earlier transaction, or an earlier time (`as_of`).
//
// It rewinds the nearest later state, or replays the journal from its start if that is shorter. It
// works on one point at a time and keeps the two newest results. So it takes at most the memory of
// three such states, and never more than one worker.

#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <variant>
#include <vector>

#include <absl/status/statusor.h>

#include "engine/backend/journal.h"
#include "engine/base/clock.h"
#include "engine/base/mutex.h"
#include "engine/state/projection.h"
#include "engine/state/view.h"

namespace projections {
class AuditIndex;
}  // namespace projections

namespace api {

// A point of the journal: the state after that transaction, or after the last one that is not
// later than that time.
using PastPoint = std::variant<engine::Tx, engine::Timestamp>;

// A decimal number is a transaction; else RFC 3339. Empty: neither.
std::optional<PastPoint> ParsePastPoint(std::string_view text);

// Thread-safe. ViewAt blocks.
class Past {
 public:
  // `projections` makes those that are folded. `journal` must outlive the object.
  using MakeProjections = std::function<std::vector<std::unique_ptr<engine::Projection>>()>;
  Past(engine::Journal& journal, MakeProjections projections)
      : journal_(journal), projections_(std::move(projections)) {}

  // Fails with kResourceExhausted while another point is being folded, with kOutOfRange where
  // compaction has taken what was true then, with kInvalidArgument for a point that has not come
  // yet, with kDataLoss where a stream is damaged, and as Journal::Scan does.
  // `audit` helps to place a time: see projections/point_in_time.h. `present` may be rewound.
  absl::StatusOr<engine::ViewPtr> ViewAt(const PastPoint& point, engine::Deadline deadline,
                                         const projections::AuditIndex* audit = nullptr,
                                         engine::ViewPtr present = nullptr);

 private:
  struct Kept {
    engine::Tx tx;
    engine::ViewPtr view;
  };

  absl::StatusOr<engine::Tx> Resolve(const PastPoint& point, engine::Deadline deadline,
                                     const projections::AuditIndex* audit);
  absl::StatusOr<engine::ViewPtr> Fold(engine::Tx tx, engine::ViewPtr later,
                                       engine::Deadline deadline);
  absl::StatusOr<engine::ViewPtr> Replay(engine::Tx tx, engine::Deadline deadline);
  // Returns the earliest result at or after `tx`.
  std::optional<Kept> NearestKept(engine::Tx tx) const;

  engine::Journal& journal_;
  const MakeProjections projections_;
  mutable engine::Mutex mutex_;
  bool is_folding_ ABSL_GUARDED_BY(mutex_) = false;
  std::deque<Kept> kept_ ABSL_GUARDED_BY(mutex_);  // The newest result first.
};

}  // namespace api
