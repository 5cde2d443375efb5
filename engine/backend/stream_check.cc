#include "engine/backend/stream_check.h"

#include "engine/backend/row_damage.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace engine::inline libhalo {

absl::Status VerifyChecksum(const Record& row) {
  return GUARD("follower.checksum", row.checksum == RowChecksum(row))
             ? absl::OkStatus()
             : Damage(row, "the checksum does not match the row");
}

StreamCheck::StreamCheck(StreamId stream, const Floor& floor) : cursor_{stream}, floor_(floor) {
  if (floor.position != Position::kBeforeFirst) {
    proof_.emplace(floor);
  }
}

absl::Status StreamCheck::Take(const Record& row, FloorProof* proof) {
  const bool is_sparse = proof != nullptr && proof->Covers(row.position);
  if (proof != nullptr && !is_sparse && !proof->complete()) {
    return Damage(row, "the row at the floor is missing");
  }
  if (!is_sparse && !GUARD("follower.dense", row.position == Next(cursor_.position))) {
    return MissingRow(Next(cursor_.position), row);
  }
  RETURN_IF_ERROR(VerifyChecksum(row));
  if (is_sparse) {
    RETURN_IF_ERROR(proof->Take(row, cursor_));
  } else if (!GUARD("follower.digest", row.digest == ChainDigest(cursor_.digest, row))) {
    return Damage(row, "the digest does not continue the rows before");
  }
  return TakeInOrder(row);
}

absl::Status StreamCheck::TakeAfterGap(const Record& row) {
  RETURN_IF_ERROR(VerifyChecksum(row));
  return TakeInOrder(row);
}

absl::Status StreamCheck::TakeInOrder(const Record& row) {
  if (row.tx < tx_ || row.at < at_) {
    return Damage(row, "transaction or time goes back");
  }
  if (row.previous >= row.position) {
    return Damage(row, "previous is not before it");
  }
  cursor_ = {row.stream, row.position, row.digest};
  tx_ = row.tx;
  at_ = row.at;
  return absl::OkStatus();
}

absl::Status StreamCheck::Finish() const {
  return !proof_ || proof_->complete() ? absl::OkStatus()
                                       : MissingFloorRow(cursor_.stream, floor());
}

}  // namespace engine::inline libhalo
