#include "engine/backend/row_damage.h"

#include <charconv>

#include "engine/base/bytes.h"
#include "engine/base/logging.h"
#include "engine/base/status_message.h"

namespace engine::inline libhalo {
namespace {

constexpr char kPositionPayload[] = "halo/position";

}  // namespace

absl::Status DamageAt(StreamId stream, Position position, std::string_view what) {
  return WithDamagedPosition(
      position, absl::DataLossError(absl::StrFormat("stream %d position %d: %s", Raw(stream),
                                                    Raw(position), what)));
}

absl::Status MissingFloorRow(StreamId stream, const Floor& floor) {
  return DamageAt(stream, floor.position, "the row at the floor is missing");
}

absl::Status Damage(const Record& row, std::string_view what) {
  return DamageAt(row.stream, row.position, what);
}

absl::Status MissingRow(Position missing, const Record& next) {
  return DamageAt(
      next.stream, missing,
      absl::StrFormat("the row is missing, and the next one has position %d", Raw(next.position)));
}

absl::Status WithStreamName(const Catalogue& catalogue, const absl::Status& status) {
  const std::string message = MessageOf(status);
  for (const StreamSpec& spec : catalogue) {
    const std::string start = absl::StrFormat("stream %d ", Raw(spec.id));
    if (message.starts_with(start)) {
      absl::Status named(status.code(), "stream " + spec.name + " " + message.substr(start.size()));
      status.ForEachPayload(
          [&named](auto type, const absl::Cord& payload) { named.SetPayload(type, payload); });
      return named;
    }
  }
  return status;
}

absl::Status WithDamagedPosition(Position position, absl::Status status) {
  status.SetPayload(kPositionPayload, absl::Cord(std::to_string(Raw(position))));
  return status;
}

std::optional<Position> DamagedPositionOf(const absl::Status& status) {
  const auto payload = status.GetPayload(kPositionPayload);
  if (!payload.has_value()) {
    return std::nullopt;
  }
  const std::string digits(*payload);
  std::uint64_t position = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), position);
  return Position{position};
}

void ReportHistoryChange(const std::string& stream, const StreamCursor& known,
                         std::optional<Digest> stored, const Origin& origin) {
  Log(Severity::kError, "history changed",
      {{"stream", stream},
       {"position", Raw(known.position)},
       {"digest", ToHex(Raw(known.digest))},
       {"store_digest", stored.has_value() ? ToHex(Raw(*stored)) : "none"},
       {"origin", origin.id}});
}

}  // namespace engine::inline libhalo
