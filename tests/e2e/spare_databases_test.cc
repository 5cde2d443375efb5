// A test's database may have served an earlier test, and must show nothing of it.

#include "tests/support/spare_databases.h"

#include "tests/support/halo_server.h"
#include "tests/support/poll.h"
#include "tests/support/session.h"
#include "tests/support/status_matchers.h"

namespace support {
namespace {

TEST(SpareDatabasesTest, ADatabaseComesBackEmptyAndRenamedOnceItsSessionsHaveEnded) {
  ASSERT_OK_AND_ASSIGN(const auto store, TestStore::OnPostgres());
  SpareDatabases spares;
  spares.Add(store->owner_url());
  {
    Session session(store->url());
    ASSERT_TRUE(session.Run("insert into halo_streams values (1, 'left')").ok);
    EXPECT_EQ(spares.TakeEmptied().value_or("failed"), "");
  }
  std::string url;
  ASSERT_TRUE(WaitFor(
      [&] {
        url = spares.TakeEmptied().value_or("");
        return !url.empty();
      },
      engine::Deadline::After(std::chrono::seconds(30))));
  EXPECT_EQ(SqlValue(url, "select count(*) from halo_streams").value_or(""), "0");
  EXPECT_EQ(SqlValue(url, "select min(version) from halo_schema_migrations").value_or(""), "1");
  EXPECT_THAT(Sql(store->url(), "select 1"), StatusIs(absl::StatusCode::kUnavailable));
  EXPECT_EQ(spares.TakeEmptied().value_or("failed"), "");
}

}  // namespace
}  // namespace support
