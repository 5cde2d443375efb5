// The warnings of other roles that reach the tables, and of settings that log what Halo sends.

#include <absl/strings/str_format.h>
#include <gmock/gmock.h>

#include "engine/postgres/admin/inspect.h"
#include "engine/postgres/admin/loader.h"
#include "engine/postgres/admin/sql_pool.h"
#include "tests/engine/postgres/fixture.h"
#include "tests/support/logs.h"
#include "tests/support/pgbouncer.h"

namespace engine::postgres::inline libhalo {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

// It has an owner and a serving role, as the runbook makes them. Roles belong to a whole cluster,
// so it has its own.
class ExposureTest : public testing::Test {
 protected:
  static void SetUpTestSuite() {
    cluster_ = support::PostgresCluster::Start({.settings = {{"wal_level", "logical"}}}).value();
    ASSERT_OK(support::Sql(cluster_->Url("postgres"),
                           R"(create role owner login; create role app login;
                              create role anon login; create role "o'dd ""one" login)"));
  }
  static void TearDownTestSuite() { cluster_.reset(); }

  void SetUp() override {
    ASSERT_OK_AND_ASSIGN(url_, cluster_->CreateDatabase("halo"));
    Alter("database %s owner to owner");
  }

  Options As(const std::string& role) const { return OptionsFor(support::WithRole(url_, role)); }
  void Run(const std::string& sql) const { EXPECT_OK(support::Sql(url_, sql)) << sql; }
  // `%s` stands for the database.
  void Alter(std::string what) const {
    what.replace(what.find("%s"), 2, support::SqlValue(url_, "select current_database()").value());
    Run("alter " + what);
  }

  // Returns the lines of the log with a cure since the last call.
  std::vector<std::string> Warnings() {
    std::vector<std::string> lines = support::LogLines();
    lines.erase(lines.begin(), lines.begin() + std::exchange(seen_, std::ssize(lines)));
    std::erase_if(lines, [](const auto& line) { return line.find("\"cure\"") == line.npos; });
    return lines;
  }
  std::vector<std::string> WarningsOfMigrate(const std::string& grant_to = "") {
    EXPECT_OK(Migrate(As("owner"), grant_to));
    return Warnings();
  }
  std::vector<std::string> WarningsOfOpen() {
    EXPECT_OK(Open(conformance::Streams(), As("app")));
    return Warnings();
  }

  // Returns the tables and routines on which the role has any right.
  std::string ReachedBy(const std::string& role) const {
    constexpr char kSql[] = R"sql(select string_agg(name, ' ' order by name) from (
      select relname from pg_class where relname ~ '^halo_' and relkind = 'r'
        and (has_any_column_privilege('%1$s', oid, 'select, insert, update')
          or has_table_privilege('%1$s', oid, 'delete, truncate, trigger'))
      union select proname from pg_proc where proname ~ '^halo_'
        and has_function_privilege('%1$s', oid, 'execute')) reached(name))sql";
    return support::SqlValue(url_, absl::StrFormat(kSql, role)).value();
  }

  // Runs the commands that the warnings quote.
  void Cure(const std::vector<std::string>& warnings) const {
    for (const std::string& line : warnings) {
      const std::size_t begin = line.find('`') + 1;
      std::string sql = line.substr(begin, line.find('`', begin) - begin);
      std::erase(sql, '\\');  // The log is JSON.
      Run(sql);
    }
  }

  static inline std::unique_ptr<support::PostgresCluster> cluster_;
  std::string url_;
  std::ptrdiff_t seen_ = 0;
};

TEST_F(ExposureTest, AnOwnerAndItsServersCauseNoWarning) {
  EXPECT_THAT(WarningsOfMigrate("app"), IsEmpty());
  EXPECT_THAT(WarningsOfMigrate(), IsEmpty());
  EXPECT_THAT(WarningsOfMigrate("anon"), IsEmpty());
  EXPECT_OK(Migrate(As("postgres")));
  EXPECT_THAT(WarningsOfOpen(), IsEmpty());
}

TEST_F(ExposureTest, AHostThatHidesOtherTenantsStillMigratesAndServes) {
  ASSERT_OK(Migrate(As("owner"), "app"));
  Run("revoke select on pg_database, pg_roles, pg_auth_members from public");
  EXPECT_THAT(WarningsOfMigrate(), IsEmpty());
  ASSERT_OK_AND_ASSIGN(const auto store, Open(conformance::Streams(), As("app")));
  EXPECT_OK(store->presence().Beat({"a", {}, {}}, Soon()));
}

TEST_F(ExposureTest, DefaultPrivilegesReachNoNewTableOrRoutine) {
  Run("alter default privileges for role owner in schema public grant all on tables to anon;"
      "alter default privileges for role owner grant all on routines to anon;"
      R"(alter default privileges for role owner grant select on tables to public, app;
         alter default privileges for role owner grant all on tables to "o'dd ""one"
           with grant option;)"
      "set role owner; create table halo_theirs ()");
  EXPECT_THAT(WarningsOfMigrate("app"), IsEmpty());
  EXPECT_EQ(ReachedBy("anon"), "halo_theirs");
  EXPECT_THAT(WarningsOfOpen(), IsEmpty());

  Run("grant select on halo_kv to anon");
  EXPECT_THAT(WarningsOfMigrate(), ElementsAre(HasSubstr("from anon")));
  EXPECT_EQ(ReachedBy("anon"), "halo_kv halo_theirs") << "somebody meant this right";
}

TEST_F(ExposureTest, AnUpgradeGivesItsNewTablesAndRoutinesToTheServersAlone) {
  ASSERT_OK(MigrateTo(MigrationsUpTo(5), As("owner"), "app"));
  Run("alter default privileges for role owner grant all on tables to anon");
  EXPECT_THAT(WarningsOfMigrate(), IsEmpty());
  EXPECT_EQ(ReachedBy("anon"), "");
  ASSERT_OK_AND_ASSIGN(const auto store, Open(conformance::Streams(), As("app")));
  EXPECT_OK(store->presence().Beat({"a", {}, {}}, Soon()));
}

TEST_F(ExposureTest, EachWayToTheTablesIsNamedWithTheCommandThatEndsIt) {
  ASSERT_THAT(WarningsOfMigrate("app"), IsEmpty());
  for (const char* grant :
       {"grant select on halo_kv to public", "grant select (record) on halo_journal to anon",
        R"(grant truncate on halo_journal to "o'dd ""one")", "grant pg_read_all_data to anon",
        "grant pg_write_all_data to anon", "grant owner to anon",
        "grant pg_read_server_files to anon", "grant pg_execute_server_program to anon",
        "alter role anon replication", "create role decoder replication role anon",
        ("grant select on halo_kv to anon with grant option;"
         "set role anon; grant select on halo_kv to app")}) {
    Run(grant);
    const std::vector<std::string> warnings = WarningsOfMigrate();
    EXPECT_EQ(warnings.size(), 1U) << grant;
    Cure(warnings);
    ASSERT_THAT(WarningsOfMigrate(), IsEmpty()) << grant;
  }
}

TEST_F(ExposureTest, ReplicationCountsOnlyIfTheRoleCanDecodeTheDatabase) {
  ASSERT_THAT(WarningsOfMigrate("app"), IsEmpty());
  Run("alter role anon replication");
  EXPECT_THAT(Inspect(As("owner")).value().other_roles,
              ElementsAre(testing::Field(&Concern::cure, HasSubstr("anon noreplication"))));
  Run("revoke connect on database " + support::SqlValue(url_, "select current_database()").value() +
      " from public");
  EXPECT_THAT(WarningsOfMigrate(), IsEmpty());
  Run("alter role anon noreplication");

  const auto physical = support::PostgresCluster::Start().value();
  ASSERT_OK(support::Sql(physical->Url("postgres"), "create role standby login replication"));
  ASSERT_OK(Migrate(OptionsFor(physical->Url("postgres"))));
  EXPECT_THAT(Warnings(), IsEmpty());
}

TEST_F(ExposureTest, MigrateWarnsOfRowSecurityOnlyIfItAppliesToAServer) {
  ASSERT_THAT(WarningsOfMigrate(), IsEmpty());
  Run("alter table halo_journal enable row level security");
  EXPECT_THAT(WarningsOfMigrate(), IsEmpty());
  const std::vector<std::string> warnings = WarningsOfMigrate("app");
  ASSERT_THAT(warnings, ElementsAre(AllOf(HasSubstr("row-level security"), HasSubstr("role app"))));
  Run("alter role app bypassrls");
  EXPECT_THAT(WarningsOfMigrate(), IsEmpty());
  Run("alter role app nobypassrls");
}

TEST_F(ExposureTest, TheStartNamesEachSettingThatLogsParameters) {
  ASSERT_THAT(WarningsOfMigrate("app"), IsEmpty());
  for (const std::string setting :
       {"log_min_duration_statement = 250", "log_min_duration_statement = 0",
        "log_statement = 'mod'", "log_statement = 'all'", "log_min_duration_sample = 100",
        "log_transaction_sample_rate = 0.01"}) {
    Alter("database %s set " + setting);
    const std::vector<std::string> warnings = WarningsOfOpen();
    EXPECT_THAT(warnings, ElementsAre(HasSubstr(setting.substr(0, setting.find(' ')))));
    Cure(warnings);
    EXPECT_THAT(WarningsOfOpen(), IsEmpty()) << setting;
    Alter("database %s reset all; alter role app reset all");
  }
  Alter("database %s set log_statement = 'ddl'");
  Alter("database %s set log_duration = on");
  EXPECT_THAT(WarningsOfOpen(), IsEmpty());
}

TEST_F(ExposureTest, AFailedStatementLogsNoParameters) {
  ASSERT_THAT(WarningsOfMigrate("app"), IsEmpty());
  Alter("database %s set log_parameter_max_length_on_error = -1");
  Run("create function refuse() returns trigger language plpgsql as 'begin raise ''no''; end';"
      "create trigger refuse before insert on halo_journal execute function refuse()");
  const auto pooler = support::PgBouncer::Start(*cluster_).value();
  const std::string pooled = pooler->Through(url_);
  for (const std::string& url : {As("app").url, pooled}) {
    Options options = OptionsFor(url);
    options.streak_pause = std::chrono::seconds(20);
    const auto store = Open(conformance::Streams(), options).value();
    auto locked = store->journal().Begin(Soon()).value();
    support::RowBuilder rows(locked->Read({}).value());
    rows.Add(support::kEvents, "", "hidden");
    ASSERT_OK(locked->Append(rows.rows(), {}));
    EXPECT_EQ(locked->Commit(Soon()).kind, CommitOutcome::Kind::kFailed);
    locked.reset();
    for (const char* payload : {"hidden", "hidden again"}) {
      ASSERT_OK(store->journal().Tails(Soon()));
      const auto optimistic = store->journal().BeginOptimistic();
      ASSERT_NE(optimistic, nullptr);
      support::RowBuilder guessed(optimistic->expected());
      guessed.Add(support::kEvents, "", payload);
      EXPECT_THAT(optimistic->CommitIf({}, guessed.rows(), {}, Soon(), [] {}).commit.why.ToString(),
                  HasSubstr("P0001"));
    }
    EXPECT_EQ(cluster_->ServerLog().find("68696464656e"), std::string::npos) << url;
  }
  const auto loader = BeginLoad(conformance::Streams(), As("postgres")).value();
  const Record hidden{
      .stream = support::kEvents, .key = {}, .at = {}, .payload = Payload(std::string("hidden"))};
  ASSERT_OK(loader->AddRecords({&hidden, 1}));
  EXPECT_FALSE(loader->Commit().ok());
  EXPECT_EQ(cluster_->ServerLog().find("68696464656e"), std::string::npos);
  EXPECT_EQ(support::SqlValue(pooled, "show log_parameter_max_length_on_error").value(), "-1");
  EXPECT_THAT(Warnings(), IsEmpty());
}

TEST_F(ExposureTest, TheCureKeepsASecretOutOfTheLog) {
  ASSERT_THAT(WarningsOfMigrate("app"), IsEmpty());
  Alter("database %s set log_min_duration_statement = 0");
  const auto is_logged = [this](const std::string& secret, const std::string& hex) {
    const auto store = Open(conformance::Streams(), As("app")).value();
    EXPECT_OK(store->key_value().Add("k" + secret, secret, std::nullopt, Soon()));
    return cluster_->ServerLog().find(hex) != std::string::npos;
  };
  EXPECT_TRUE(is_logged("first", "\\x6669727374"));
  Cure(Warnings());
  EXPECT_FALSE(is_logged("second", "\\x7365636f6e64"));
  Run("alter role app reset all");

  EXPECT_OK(OpenSqlPool(As("app")));
  EXPECT_OK(BeginLoad(conformance::Streams(), As("app")));
  EXPECT_EQ(Warnings().size(), 2U) << "halo-shadow and an import send users' data too";
}

}  // namespace
}  // namespace engine::postgres::inline libhalo
