#include "engine/row_damage.h"

#include <charconv>

#include "engine/base/guard.h"

namespace engine::inline libhalo {
namespace {

constexpr char kPositionPayload[] = "halo/position";

absl::Status DamageAt(StreamId stream, Position position, std::string_view what) {
  return WithDamagedPosition(
      position, absl::DataLossError(absl::StrFormat("stream %d position %d: %s", Raw(stream),
                                                    Raw(position), what)));
}

}  // namespace

absl::Status Damage(const Record& row, std::string_view what) {
  return DamageAt(row.stream, row.position, what);
}

absl::Status MissingRow(Position missing, const Record& next) {
  return DamageAt(
      next.stream, missing,
      absl::StrFormat("the row is missing, and the next one has position %d", Raw(next.position)));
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

absl::Status CheckFollows(const Record& row, Position before, Digest digest) {
  if (row.position != Next(before)) {
    return MissingRow(Next(before), row);
  }
  if (!GUARD("compactor.checksum", row.checksum == RowChecksum(row))) {
    return Damage(row, "the checksum does not match the row");
  }
  if (!GUARD("compactor.digest", row.digest == ChainDigest(digest, row.checksum))) {
    return Damage(row, "the digest does not continue the rows before");
  }
  if (row.previous >= row.position) {
    return Damage(row, "previous is not before it");
  }
  return absl::OkStatus();
}

}  // namespace engine::inline libhalo
