#include "api/resources/changes.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <absl/strings/str_format.h>

#include "api/replica/store.h"
#include "engine/backend/reader.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "projections/audit.h"
#include "projections/point_in_time.h"
#include "schemas/codec.h"
#include "schemas/resource_generated.h"
#include "schemas/streams.h"

namespace api {
namespace {

// More than this is not gathered for one page: a record may have a megabyte.
constexpr std::size_t kPageBytes = std::size_t{4} << 20;

absl::Status CheckChange(const engine::Record& row, std::string_view id,
                         engine::Position position) {
  const bool is_right = row.position == position && row.key == id && row.previous < row.position;
  if (!GUARD("history.row", is_right)) {
    return absl::DataLossError(absl::StrFormat("stream resources position %d is no record of %s",
                                               engine::Raw(position), id));
  }
  return absl::OkStatus();
}

absl::StatusOr<engine::Position> FloorOf(engine::Journal& journal, engine::Deadline deadline) {
  ASSIGN_OR_RETURN(const std::vector<engine::StreamTail> tails, journal.Tails(deadline));
  const auto tail =
      std::ranges::find(tails, schemas::kResourcesStream, &engine::StreamTail::stream);
  return tail == tails.end() ? engine::Position::kBeforeFirst : tail->floor.position;
}

// A restore of a removed resource has no `previous`, so its record names the tombstone.
engine::Position OlderThan(const engine::Record& row) {
  if (GUARD("history.restored", row.previous != engine::Position::kBeforeFirst)) {
    return row.previous;
  }
  const auto state = schemas::DecodeAs<schemas::Resource>(row.payload);
  const engine::Position link{state.ok() ? (*state)->restores().value_or(0) : 0};
  return link < row.position ? link : engine::Position::kBeforeFirst;
}

}  // namespace

absl::StatusOr<Changes> ReadChanges(engine::Journal& journal, std::string_view id,
                                    engine::Position from, int limit, engine::Deadline deadline) {
  Changes changes;
  changes.next = from;
  std::size_t bytes = 0;
  while (changes.next != engine::Position::kBeforeFirst) {
    if (changes.records.size() == static_cast<std::size_t>(limit) || bytes > kPageBytes) {
      return changes;
    }
    const int wanted = limit - static_cast<int>(changes.records.size());
    auto rows =
        engine::ReadKeyRows(journal, schemas::kResourcesStream, changes.next, wanted, deadline);
    if (changes.records.empty() && IsHistoryGone(rows.status())) {
      break;
    }
    if (absl::IsOutOfRange(rows.status())) {
      ASSIGN_OR_RETURN(changes.floor, FloorOf(journal, deadline));
      changes.next = engine::Position::kBeforeFirst;
      break;
    }
    RETURN_IF_ERROR(rows.status());
    for (auto row = rows->begin(); row != rows->end() && bytes <= kPageBytes; ++row) {
      RETURN_IF_ERROR(CheckChange(*row, id, changes.next));
      changes.next = OlderThan(*row);
      bytes += row->payload.size();
      changes.records.push_back(std::move(*row));
    }
  }
  if (changes.records.empty()) {
    return absl::NotFoundError("there is no such record");
  }
  return changes;
}

absl::StatusOr<std::map<engine::Position, engine::Payload>> ReadPayloads(
    engine::Journal& journal, std::vector<engine::Position> positions, std::size_t max_bytes,
    engine::Deadline deadline) {
  std::map<engine::Position, engine::Payload> payloads;
  std::size_t bytes = 0;
  const auto take = [&](const engine::Record& row) {
    payloads[row.position] = row.payload;
    bytes += row.payload.size();
    return bytes <= max_bytes;
  };
  RETURN_IF_ERROR(
      engine::ReadRowsAt(journal, schemas::kResourcesStream, std::move(positions), deadline, take));
  if (bytes > max_bytes) {
    return absl::InvalidArgumentError("the earlier states are too large");
  }
  return payloads;
}

absl::StatusOr<std::optional<engine::Record>> RowAtFloor(engine::Journal& journal,
                                                         engine::Deadline deadline) {
  ASSIGN_OR_RETURN(const engine::Position floor, FloorOf(journal, deadline));
  if (floor == engine::Position::kBeforeFirst) {
    return std::nullopt;
  }
  return engine::ReadRowAt(journal, schemas::kResourcesStream, floor, deadline);
}

absl::StatusOr<std::optional<engine::Tx>> TransactionAt(Store& store, const PastPoint& point,
                                                        engine::Deadline deadline) {
  ASSIGN_OR_RETURN(const std::vector<engine::StreamTail> tails, store.journal().Tails(deadline));
  if (const auto* tx = std::get_if<engine::Tx>(&point)) {
    const engine::Tx newest = std::ranges::max(tails, {}, &engine::StreamTail::tx).tx;
    return *tx > newest ? std::nullopt : std::optional(*tx);
  }
  const auto time = std::get<engine::Timestamp>(point);
  const engine::Timestamp newest = std::ranges::max(tails, {}, &engine::StreamTail::at).at;
  if (time > std::max(newest, engine::SystemClock().Now())) {
    return std::nullopt;
  }
  ASSIGN_OR_RETURN(const engine::ViewPtr audit, store.audit().LastComplete());
  const auto trail = engine::ImageIn<projections::AuditTrail>(*audit);
  return projections::LastTxAt(store.journal(), trail.ok() ? &(*trail)->index() : nullptr, time,
                               deadline);
}

engine::StreamCursor ResourcesHead(const engine::View& view) {
  const engine::StreamView& stream = *view.Find(schemas::kResourcesStream);
  return {stream.stream, stream.position, stream.digest};
}

}  // namespace api
