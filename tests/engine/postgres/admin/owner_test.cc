// Who owns the tables when a migration logs in as a member of another role.

#include "engine/postgres/admin/owner.h"

#include <gmock/gmock.h>

#include "tests/engine/postgres/fixture.h"
#include "tests/support/pgbouncer.h"
#include "tests/support/poll.h"
#include "tests/support/session.h"

namespace engine::postgres::inline libhalo {
namespace {

// `keeper` owns the database, and cannot log in. Roles belong to a whole cluster, so it has its
// own.
class OwnerTest : public testing::Test {
 protected:
  static void SetUpTestSuite() {
    cluster_ = support::PostgresCluster::Start().value();
    ASSERT_OK(support::Sql(cluster_->Url("postgres"), R"sql(
      create role keeper; create role others; create role admins createrole;
      create role app login; create role monday login in role keeper, others;
      create role tuesday login in role keeper; create role aloof login noinherit in role keeper;
      create role customer login in role admins)sql"));
  }
  static void TearDownTestSuite() { cluster_.reset(); }

  void SetUp() override { UseNewDatabase("keeper"); }
  void UseNewDatabase(const std::string& owner) {
    url_ = cluster_->CreateDatabase("halo").value();
    Run("alter database " + support::SqlValue(url_, "select current_database()").value() +
        " owner to " + owner);
  }

  Options As(const std::string& login, const std::string& role = "") const {
    return OptionsFor(support::WithRole(url_, login) +
                      (role.empty() ? "" : "&options=-crole%3D" + role));
  }
  void Run(const std::string& sql) const { EXPECT_OK(support::Sql(url_, sql)) << sql; }
  std::string Owners() const {
    return support::SqlValue(url_, R"sql(select string_agg(o::regrole::text, ' ' order by o) from (
      select relowner from pg_class where relname ~ '^halo_'
      union select proowner from pg_proc where proname ~ '^halo_') owners(o))sql")
        .value();
  }

  static inline std::unique_ptr<support::PostgresCluster> cluster_;
  std::string url_;
};

TEST_F(OwnerTest, EachMemberMigratesForTheRoleThatOwnsTheDatabase) {
  ASSERT_OK(MigrateTo(MigrationsUpTo(2), As("monday"), "app"));
  ASSERT_OK(MigrateTo(MigrationsUpTo(4), As("tuesday"), "app"));
  ASSERT_OK(MigrateTo(MigrationsUpTo(5), As("aloof"), "app"));
  ASSERT_OK(Migrate(As("postgres")));
  EXPECT_EQ(Owners(), "keeper");
  EXPECT_OK(Open(conformance::Streams(), As("app")));
  EXPECT_OK(Open(conformance::Streams(), As("tuesday")));
}

TEST_F(OwnerTest, ARoleThatWasGrantedTheSchemaOwnsTheTablesToo) {
  UseNewDatabase("postgres");
  Run("grant create on schema public to keeper");
  ASSERT_OK(MigrateTo(MigrationsUpTo(1), As("monday"), ""));
  EXPECT_EQ(Owners(), "keeper");
}

TEST_F(OwnerTest, TheLoginKeepsTheTablesIfNoOtherRoleIsClearlyMeant) {
  struct Case {
    const char* database_owner;
    const char* grantee;
    const char* login;
    const char* server;
  };
  for (const Case& one : {Case{"keeper", "keeper", "postgres", ""},
                          {"keeper", "monday", "monday", ""},
                          {"keeper", "others", "monday", ""},
                          {"keeper", "keeper", "monday", "tuesday"},
                          {"admins", "admins", "customer", ""}}) {
    UseNewDatabase(one.database_owner);
    Run(std::string("grant create on schema public to ") + one.grantee);
    ASSERT_OK(MigrateTo(MigrationsUpTo(1), As(one.login), one.server));
    EXPECT_EQ(Owners(), one.login) << one.grantee << " " << one.server;
  }
}

TEST_F(OwnerTest, ASuperuserStillMigratesTablesOfSeveralOwners) {
  ASSERT_OK(MigrateTo(MigrationsUpTo(5), As("monday"), ""));
  Run("alter table halo_kv owner to others");
  EXPECT_OK(Migrate(As("postgres")));
}

TEST_F(OwnerTest, ASuperuserStillGrantsASchemaThatTheOwnerCannot) {
  UseNewDatabase("postgres");
  Run("revoke all on schema public from public; grant all on schema public to keeper");
  ASSERT_OK(Migrate(As("monday")));
  ASSERT_OK(Migrate(As("postgres"), "app"));
  EXPECT_OK(Open(conformance::Streams(), As("app")));
}

TEST_F(OwnerTest, TheUrlChoosesTheRoleAlsoIfAPoolerDropsIt) {
  Run("grant create on schema public to others");
  ASSERT_OK(MigrateTo(MigrationsUpTo(2), As("monday", "others"), ""));
  const auto pooler =
      support::PgBouncer::Start(
          *cluster_, {.roles = {"aloof"}, .settings = {{"ignore_startup_parameters", "options"}}})
          .value();
  EXPECT_EQ(Owners(), "others");

  UseNewDatabase("keeper");
  ASSERT_OK(Migrate(OptionsFor(pooler->Through(As("aloof").url) + "&options=-crole%3Dkeeper")));
  EXPECT_EQ(Owners(), "keeper");
  EXPECT_OK(Open(conformance::Streams(), As("aloof", "keeper")));
}

TEST_F(OwnerTest, AServerWhoseUrlChoosesARoleEndsAStalledSessionOfItsLogin) {
  ASSERT_OK(Migrate(As("monday")));
  const auto store = Open(conformance::Streams(), As("monday", "keeper")).value();
  support::Session stalled(As("monday", "keeper").url);
  ASSERT_TRUE(stalled
                  .Run("begin; select pg_advisory_xact_lock_shared(1751215215::int8 << 32); " +
                       std::string(kLockTheJournal))
                  .ok);
  EXPECT_TRUE(support::WaitFor([&] { return store->journal().Begin(Soon()).ok(); }, Soon()));
}

}  // namespace
}  // namespace engine::postgres::inline libhalo
