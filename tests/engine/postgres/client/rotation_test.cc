// The pool replaces its open connections when the URL names another role.

#include <atomic>

#include <gmock/gmock.h>

#include "engine/postgres/admin/sql_pool.h"
#include "tests/engine/postgres/fixture.h"
#include "tests/support/poll.h"

namespace engine::postgres::inline libhalo {
namespace {

// The URL names the role `Role(n)`, where n is `current_`.
class RotationTest : public PostgresTest {
 protected:
  void SetUp() override {
    ASSERT_NO_FATAL_FAILURE(PostgresTest::SetUp());
    database_ = Value("select current_database()");
    AddRole(0);
    options_ = OptionsFor(support::WithRole(url(), Role(0)));
    options_.stats = std::make_shared<Stats>();
    options_.read_url = [this] {
      return support::WithRole(url(), Role(current_)) + "&password=" + std::to_string(++reads_);
    };
  }

  // Roles belong to the whole cluster, so they are named after the database.
  std::string Role(int number) const { return database_ + "_" + std::to_string(number); }
  void AddRole(int number) {
    Run("create role " + Role(number) + " login");
    ASSERT_OK(Migrate(OptionsFor(url()), Role(number)));
  }
  void DropRole(int number) {
    Run("drop owned by " + Role(number) + "; drop role " + Role(number));
  }
  bool HasSessions(int number) {
    return Value("select count(*) from pg_stat_activity where usename = '" + Role(number) + "'") !=
           "0";
  }

  // Uses each kind of connection.
  static absl::Status Use(Engine& store) {
    absl::Status status = store.CheckReady(Soon());
    status.Update(store.journal().Begin(Soon()).status());
    status.Update(store.journal().ReadAfter(conformance::FromTheStart(), Soon()).status());
    status.Update(store.key_value().Put("key", "value", {}, Soon()));
    status.Update(store.leases().Acquire("lease", "me", std::chrono::minutes(1), Soon()).status());
    return status;
  }

  std::string database_;
  std::atomic<int> current_ = 0;
  std::atomic<int> reads_ = 0;
  Options options_;
};

TEST_F(RotationTest, TheOldRoleLosesItsSessionsAndNoCallFails) {
  const auto store = Open(conformance::Streams(), options_).value();
  const auto listener = store->SubscribeToWakeUps(
      {.catch_up = [](const WakeUp&) {}, .has_watchers = [] { return false; }});
  const auto listens = [this] { return options_.stats->is_listening.load(); };
  ASSERT_TRUE(support::WaitFor(listens, Soon()));
  ASSERT_OK(Use(*store));
  AddRole(1);
  current_ = 1;
  ASSERT_TRUE(support::WaitFor(
      [&] {
        EXPECT_OK(Use(*store));
        return !HasSessions(0);
      },
      Soon()));
  DropRole(0);
  EXPECT_OK(Use(*store));
  EXPECT_TRUE(support::WaitFor(listens, Soon()));
}

TEST_F(RotationTest, APoolForSqlLeavesTheOldRoleToo) {
  const auto pool = OpenSqlPool(options_).value();
  const auto user = [&pool] {
    return std::string(pool->Read({"select current_user::text", {}}, Soon()).value()->Bytes(0, 0));
  };
  EXPECT_EQ(user(), Role(0));
  AddRole(1);
  current_ = 1;
  EXPECT_TRUE(support::WaitFor([&] { return user() == Role(1); }, Soon()));
}

TEST_F(RotationTest, TheOldConnectionServesWhileTheNewRoleCannotLogIn) {
  const auto store = Open(conformance::Streams(), options_).value();
  ASSERT_OK(store->key_value().Get("key", Soon()));
  current_ = 1;
  EXPECT_TRUE(support::WaitFor(
      [&] {
        EXPECT_OK(store->key_value().Get("key", Soon()));
        return options_.stats->errors(DbError::kConnect) > 0;
      },
      Soon()));
}

TEST_F(RotationTest, ANewPasswordReplacesNoConnection) {
  const auto store = Open(conformance::Streams(), options_).value();
  ASSERT_OK(store->key_value().Get("key", Soon()));
  const std::uint64_t connects = options_.stats->connects;
  const int reads = reads_;
  EXPECT_TRUE(support::WaitFor(
      [&] { return store->key_value().Get("key", Soon()).ok() && reads_ > reads; }, Soon()));
  EXPECT_EQ(options_.stats->connects, connects);
}

TEST_F(RotationTest, ConnectionsRecoverWhenTheirRoleIsDroppedAndMadeAgain) {
  const auto store = Open(conformance::Streams(), options_).value();
  ASSERT_OK(Use(*store));
  DropRole(0);
  AddRole(0);
  EXPECT_TRUE(support::WaitFor([&] { return Use(*store).ok(); }, Soon()));
}

}  // namespace
}  // namespace engine::postgres::inline libhalo
