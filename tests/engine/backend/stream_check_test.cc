#include "engine/backend/stream_check.h"

#include <gmock/gmock.h>

#include "engine/backend/load_checker.h"
#include "engine/backend/row_damage.h"
#include "tests/support/row_builder.h"
#include "tests/support/status_matchers.h"

namespace engine::inline libhalo {
namespace {

// Returns two rows whose hashes are right, whatever `change` has done to the second one.
std::vector<Record> TwoHashedRows(const std::function<void(Record&)>& change) {
  std::vector<Record> rows(2);
  Digest digest = Digest::kEmpty;
  for (std::uint64_t i = 0; i < rows.size(); ++i) {
    Record& row = rows[i];
    row.stream = support::kThings;
    row.position = Position{i + 1};
    row.tx = Tx{5};
    row.at = Timestamp{5};
    if (i == 1) {
      change(row);
    }
    row.checksum = RowChecksum(row);
    digest = row.digest = ChainDigest(digest, row);
  }
  return rows;
}

TEST(StreamCheckTest, ALoadRefusesRowsThatNoReplicaWouldFold) {
  const auto load = [](const std::function<void(Record&)>& change) {
    return LoadChecker(nullptr).AddRecords(TwoHashedRows(change));
  };
  const auto is_damage =
      support::StatusIs(absl::StatusCode::kDataLoss, testing::StartsWith("stream 3 position 2: "));
  EXPECT_OK(load([](Record& /*row*/) {}));
  EXPECT_THAT(load([](Record& row) { row.tx = Tx{4}; }), is_damage);
  EXPECT_THAT(load([](Record& row) { row.at = Timestamp{4}; }), is_damage);
  EXPECT_THAT(load([](Record& row) { row.previous = row.position; }), is_damage);
}

TEST(StreamCheckTest, DamageKeepsItsPositionWhenItGetsTheStreamsName) {
  const absl::Status named =
      WithStreamName(support::Streams(), DamageAt(support::kThings, Position{7}, "it is wrong"));
  EXPECT_EQ(named.message(), "stream things position 7: it is wrong");
  EXPECT_EQ(DamagedPositionOf(named), Position{7});
}

}  // namespace
}  // namespace engine::inline libhalo
