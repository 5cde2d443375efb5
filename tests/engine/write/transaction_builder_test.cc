// TransactionBuilder adds a whole write or nothing of it.

#include "engine/write/transaction_builder.h"

#include "tests/engine/write/committer_fixture.h"

namespace engine::inline libhalo {
namespace {

class TransactionBuilderTest : public testing::Test, public CommitterFixture {
 protected:
  // Adds an audited write of `count` records, each with `bytes` bytes.
  auto Add(std::size_t count, std::size_t bytes) {
    const RecordDraft draft{
        .stream = support::kThings, .key = "key", .payload = std::string(bytes, 'x')};
    const auto command = support::MakeToyCommand({}, 0, outcomes_);
    return builder_.Add(
        *command, {std::vector(count, draft), AuditDraft{.actor = "toy", .action = "toy.put"}},
        absl::OkStatus(), *follower_->view(), state_);
  }

  static constexpr std::size_t kTooManyRecords = kMaxTransactionBytes / kMaxRecordBytes + 1;
  const LockedState state_ = store_->journal().Begin(support::Soon()).value()->Read({}).value();
  TransactionBuilder builder_{journal_.catalogue(), support::kAudit, nullptr, kMaxTransactionBytes};
};

TEST_F(TransactionBuilderTest, AWriteThatDoesNotFitBesideOthersWaitsAndLeavesNoGap) {
  ASSERT_TRUE(Add(1, 1).value().has_value());
  EXPECT_FALSE(Add(kTooManyRecords, kMaxRecordBytes).value().has_value());
  EXPECT_FALSE(builder_.IsFull());

  EXPECT_THAT(Add(1, 1).value(), testing::Optional(testing::FieldsAre(2U, 2U)));
  ASSERT_EQ(builder_.rows().size(), 4U);
  const Record& row = builder_.rows()[2];
  EXPECT_EQ(row.position, Position{2});
  EXPECT_EQ(row.tx, Tx{2});
  EXPECT_EQ(row.digest, ChainDigest(builder_.rows()[0].digest, row));
}

TEST_F(TransactionBuilderTest, AWriteThatDoesNotFitAloneIsInvalid) {
  EXPECT_EQ(Add(kTooManyRecords, kMaxRecordBytes).status().code(),
            absl::StatusCode::kInvalidArgument);
  EXPECT_TRUE(builder_.rows().empty());
}

}  // namespace
}  // namespace engine::inline libhalo
