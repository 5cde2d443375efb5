#include "engine/row_damage.h"

#include "engine/base/guard.h"

namespace engine {

absl::Status CheckFollows(const Record& row, Position before, Digest digest) {
  if (row.position != Next(before)) {
    return Damage(row, absl::StrFormat("position %d was expected", Raw(Next(before))));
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

}  // namespace engine
