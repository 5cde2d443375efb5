#include "tests/conformance/compaction.h"
#include "tests/conformance/conformance.h"
#include "tests/simulation/connection.h"
#include "tests/support/clocks.h"
#include "tests/support/status_matchers.h"

namespace conformance {
namespace {

class ForkingStore final : public Store {
 public:
  engine::Engine& engine() override { return *first_; }
  engine::Engine* second() override { return second_.get(); }
  bool Reopen() override {
    first_ = Connect(database_);
    return true;
  }

 private:
  simulation::Database database_{Streams(), engine::SystemClock()};
  std::unique_ptr<engine::Engine> first_ = Connect(database_);
  std::unique_ptr<engine::Engine> second_ = Connect(database_);
};

auto Forking() {
  return testing::Values(StoreFactory{"Forking", [] { return std::make_unique<ForkingStore>(); }});
}

INSTANTIATE_TEST_SUITE_P(Forking, JournalConformance, Forking(), StoreName);
INSTANTIATE_TEST_SUITE_P(Forking, LeaseConformance, Forking(), StoreName);
INSTANTIATE_TEST_SUITE_P(Forking, KeyValueConformance, Forking(), StoreName);
INSTANTIATE_TEST_SUITE_P(Forking, BudgetConformance, Forking(), StoreName);
INSTANTIATE_TEST_SUITE_P(Forking, CompactionConformance, Forking(), StoreName);

class ForkingStoreTest : public testing::Test {
 protected:
  using Outcome = engine::CommitOutcome::Kind;

  void Append(const std::string& text) { support::AppendOne(journal, kEvents, "", text); }

  Outcome Guess(const std::string& text) {
    const auto guess = journal.BeginOptimistic();
    const auto rows = RowBuilder(guess->expected()).Add(kEvents, "", text).rows();
    return guess->CommitIf({}, rows, {}, Soon(), [] {}).commit.kind;
  }

  std::string Events() const {
    std::string all;
    for (const engine::Record* row : database.head().RowsAfter(kEvents, {})) {
      all += row->payload.view();
    }
    return all;
  }

  support::WallClock clock{{1}};
  simulation::Database database{Streams(), clock};
  bool has_replies = true;
  const std::unique_ptr<simulation::Connection> connection =
      Connect(database, {.receive = [this] { return has_replies; }});
  engine::Journal& journal = connection->journal();
};

TEST_F(ForkingStoreTest, StartsAnIncarnationFromAnyNode) {
  Append("a");
  const simulation::Node& backup = database.head();
  ASSERT_OK(connection->key_value().Put("key", "value", {}, Soon()));
  Append("b");
  const simulation::Node& old_primary = database.head();
  const engine::Origin origin = journal.ReadAfter({}, Soon())->origin;
  database.StartFrom(backup);
  Append("c");
  EXPECT_EQ(Events(), "ac");
  EXPECT_FALSE(connection->key_value().Get("key", Soon())->has_value());
  EXPECT_EQ(CommonAncestor(&database.head(), &old_primary), &backup);
  database.StartFrom(old_primary);
  EXPECT_EQ(Events(), "ab");
  EXPECT_TRUE(connection->key_value().Get("key", Soon())->has_value());
  EXPECT_NE(journal.ReadAfter({}, Soon())->origin, origin);
}

TEST_F(ForkingStoreTest, CommitsOnlyARightGuess) {
  Append("a");
  EXPECT_EQ(Guess("b"), Outcome::kCommitted);
  support::AppendOne(Connect(database)->journal(), kEvents, "", "c");
  EXPECT_EQ(Guess("x"), Outcome::kFailed);
  Append("d");
  database.StartFrom(database.head());
  EXPECT_EQ(Guess("y"), Outcome::kFailed);
  EXPECT_EQ(Events(), "abcd");
}

TEST_F(ForkingStoreTest, CommitsAlthoughTheReplyIsDropped) {
  Append("a");
  has_replies = false;
  EXPECT_EQ(Guess("b"), Outcome::kUnknown);
  EXPECT_EQ(Events(), "ab");
}

TEST_F(ForkingStoreTest, FreesTheLockOfAClosedConnection) {
  const auto open = journal.Begin(Soon());
  connection->Close();
  support::AppendOne(Connect(database)->journal(), kEvents, "", "a");
  EXPECT_EQ(Events(), "a");
}

}  // namespace
}  // namespace conformance
