#include "projections/rewind.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <absl/container/flat_hash_map.h>

#include "engine/backend/reader.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "projections/resources/projection.h"
#include "projections/statuses/projection.h"
#include "projections/statuses/renewal.h"

namespace projections {
namespace {

absl::Status OtherHistory() {
  return absl::FailedPreconditionError("the journal does not lead to the later state");
}

struct ExpectedKey {
  bool Fits(std::string_view found) const {
    return is_prefix ? found.starts_with(key) : found == key;
  }

  std::string key;
  bool is_prefix = false;
};

// Takes one stream back. Call Locate, then Run.
template <class Image>
class StreamRewind {
 public:
  StreamRewind(engine::Journal& journal, engine::Deadline deadline)
      : journal_(journal), deadline_(deadline) {}

  // Finds the stream's last row up to `tx`.
  absl::Status Locate(const engine::View& view, const std::vector<engine::StreamTail>& tails,
                      engine::Tx tx) {
    const auto tail = std::ranges::find(tails, Image::kStream, &engine::StreamTail::stream);
    const engine::StreamView* later = view.Find(Image::kStream);
    if (tail == tails.end() || later == nullptr || !later->health.ok()) {
      return absl::FailedPreconditionError("the later state lacks a stream");
    }
    later_ = *later;
    ASSIGN_OR_RETURN(
        const std::optional<engine::Record> row,
        engine::FindLastRow(journal_, Image::kStream, {tail->floor.position, tail->position},
                            deadline_, [tx](const engine::Record& one) { return one.tx <= tx; }));
    last_kept_ = row.value_or(engine::Record());
    if (last_kept_.position < tail->floor.position || last_kept_.position > later_.position) {
      return absl::FailedPreconditionError("the point is not between the floor and the state");
    }
    return absl::OkStatus();
  }

  std::uint64_t rows_before() const { return engine::Raw(last_kept_.position); }
  std::uint64_t rows_after() const { return engine::Raw(later_.position) - rows_before(); }

  absl::StatusOr<engine::StreamView> Run() {
    KeyedProjection<Image> projection(static_cast<const Image&>(*later_.image), rows_after());
    RETURN_IF_ERROR(RemoveNewKeys(projection));
    RETURN_IF_ERROR(PutReplacedBack(projection));
    engine::StreamView earlier = later_;
    earlier.position = last_kept_.position;
    earlier.digest = last_kept_.digest;
    earlier.tx = last_kept_.tx;
    earlier.at = last_kept_.at;
    earlier.image = projection.Publish();
    return earlier;
  }

 private:
  // Also notes the rows that were replaced. The chain of digests proves that the rows are those
  // which the later state was folded from.
  absl::Status RemoveNewKeys(KeyedProjection<Image>& projection) {
    engine::Digest digest = last_kept_.digest;
    const auto take = [&](std::span<const engine::Record> rows) -> absl::Status {
      for (const engine::Record& row : rows) {
        digest = row.checksum == engine::RowChecksum(row) ? engine::ChainDigest(digest, row)
                                                          : engine::Digest::kEmpty;
        if (row.previous == engine::Position::kBeforeFirst) {
          projection.Remove(row.key);
        } else if (row.previous <= last_kept_.position) {
          replaced_[row.previous] = {.key = row.key};
        }
        if (GUARD_AGAINST("rewind.renewed", IsRenewal(row))) {
          RETURN_IF_ERROR(NoteRenewed(row));
        }
      }
      return absl::OkStatus();
    };
    if (rows_after() > 0) {
      const engine::StreamCursor from{Image::kStream, last_kept_.position, digest};
      RETURN_IF_ERROR(journal_.Scan({.after = {from}, .through = later_.tx}, take, deadline_));
    }
    return GUARD("rewind.history", digest == later_.digest) ? absl::OkStatus() : OtherHistory();
  }

  // The later state has lost the stored times of the records that a renewal has changed.
  absl::Status NoteRenewed(const engine::Record& row) {
    const absl::StatusOr<schemas::Renewal> renewal = schemas::DecodeRenewal(row.payload);
    if (!renewal.ok()) {
      return OtherHistory();
    }
    const std::string id(StatusKey(row.key).resource_id);
    if (renewal->renews_report && renewal->reports.front().position <= last_kept_.position) {
      replaced_[renewal->reports.front().position] = {.key = ReportKey(id, ""), .is_prefix = true};
    }
    if (renewal->renews_conditions && renewal->conditions <= last_kept_.position) {
      replaced_[renewal->conditions] = {.key = id};
    }
    return absl::OkStatus();
  }

  // This comes second, because a key that was removed and made again is new and replaced at once.
  absl::Status PutReplacedBack(KeyedProjection<Image>& projection) {
    std::vector<engine::Position> positions;
    positions.reserve(replaced_.size());
    for (const auto& [position, key] : replaced_) {
      positions.push_back(position);
    }
    std::size_t put_back = 0;
    const auto take = [&](const engine::Record& row) -> absl::StatusOr<bool> {
      put_back += replaced_.at(row.position).Fits(row.key) ? 1 : 0;
      RETURN_IF_ERROR(projection.Apply(row));
      return true;
    };
    RETURN_IF_ERROR(
        engine::ReadRowsAt(journal_, Image::kStream, std::move(positions), deadline_, take));
    return GUARD("rewind.replaced", put_back == replaced_.size()) ? absl::OkStatus()
                                                                  : OtherHistory();
  }

  engine::Journal& journal_;
  const engine::Deadline deadline_;
  engine::StreamView later_;
  engine::Record last_kept_;  // Empty if the stream had no row then.
  absl::flat_hash_map<engine::Position, ExpectedKey> replaced_;
};

}  // namespace

absl::StatusOr<engine::ViewPtr> Rewind(engine::Journal& journal, const engine::View& later,
                                       engine::Tx tx, engine::Deadline deadline) {
  ASSIGN_OR_RETURN(const std::vector<engine::StreamTail> tails, journal.Tails(deadline));
  StreamRewind<ResourcesImage> resources(journal, deadline);
  StreamRewind<StatusesImage> statuses(journal, deadline);
  RETURN_IF_ERROR(resources.Locate(later, tails, tx));
  RETURN_IF_ERROR(statuses.Locate(later, tails, tx));
  if (resources.rows_after() + statuses.rows_after() >
      resources.rows_before() + statuses.rows_before()) {
    return absl::FailedPreconditionError("a replay is shorter");
  }
  ASSIGN_OR_RETURN(const engine::StreamView first, resources.Run());
  ASSIGN_OR_RETURN(const engine::StreamView second, statuses.Run());
  const engine::StreamView& newest = first.tx > second.tx ? first : second;
  return std::make_shared<const engine::View>(
      engine::View{.tx = newest.tx, .at = newest.at, .streams = {first, second}});
}

}  // namespace projections
