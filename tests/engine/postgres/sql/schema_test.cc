// Which store a URL reaches, and what the errors say when a role cannot make or read the tables.

#include <gmock/gmock.h>

#include "engine/postgres/admin/dump.h"
#include "engine/postgres/admin/foreign.h"
#include "engine/postgres/admin/inspect.h"
#include "engine/postgres/admin/loader.h"
#include "engine/postgres/admin/sql_pool.h"
#include "tests/engine/postgres/fixture.h"
#include "tests/support/pgbouncer.h"

namespace engine::postgres::inline libhalo {
namespace {

using support::StatusIs;
using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

struct DiscardingSink : LoadSink {
  absl::Status SetFloor(StreamId, const Floor&) override { return absl::OkStatus(); }
  absl::Status AddRecords(std::span<const Record>) override { return absl::OkStatus(); }
  absl::Status AddRows(const SideTable&, std::span<const SideRow>) override {
    return absl::OkStatus();
  }
};

// The database has one store, in the schema `one`.
class SearchPathTest : public PostgresTest {
 protected:
  void SetUp() override {
    ASSERT_NO_FATAL_FAILURE(PostgresTest::SetUp());
    Run("alter schema public rename to one; create schema two");
  }

  // `path` is encoded for a URL.
  static std::string WithPath(const std::string& url, const std::string& path) {
    return url + "&options=-csearch_path%3D" + path;
  }
  Options In(const std::string& path) { return OptionsFor(WithPath(url(), path)); }
  static absl::Status TryOpen(const Options& options) {
    return Open(conformance::Streams(), options).status();
  }
  static auto NamesBothSchemas() {
    return StatusIs(absl::StatusCode::kFailedPrecondition,
                    AllOf(HasSubstr("\"one\""), HasSubstr("\"two\"")));
  }
};

TEST_F(SearchPathTest, NothingReachesAStoreOutsideThePathOfTheUrl) {
  const Options two = In("two");
  ASSERT_THAT(TryOpen(two), NamesBothSchemas());
  EXPECT_THAT(Migrate(two), NamesBothSchemas());
  EXPECT_THAT(Migrate(two).status().ToString(), HasSubstr("MigrateNewStore"));
  EXPECT_THAT(ReadCatalogue(two), NamesBothSchemas());
  EXPECT_THAT(BeginLoad(conformance::Streams(), two), NamesBothSchemas());
  EXPECT_THAT(OpenSqlPool(two), NamesBothSchemas());
  DiscardingSink sink;
  EXPECT_THAT(DumpDatabase(conformance::Streams(), two, "halo_shadow_jobs", sink),
              NamesBothSchemas());
  EXPECT_THAT(Inspect(two).value().path_fit, NamesBothSchemas());
  EXPECT_EQ(Value("select count(*) from one.halo_streams"), "0");
  EXPECT_EQ(Value("select to_regclass('two.halo_journal')"), "");
}

TEST_F(SearchPathTest, ThePathIsReadAsPostgresReadsIt) {
  for (const char* path :
       {"one", "ONE", "two,one", "absent,%5C%20%22one%22", "two%20-c%20search_path%3Done"}) {
    EXPECT_OK(TryOpen(In(path))) << path;
  }
  for (const char* path :
       {"", "%22ONE%22", "absent", "%22two,one%22", "$user", "one%20--search_path%3Dtwo"}) {
    EXPECT_THAT(TryOpen(In(path)), StatusIs(absl::StatusCode::kFailedPrecondition)) << path;
  }
  Run("alter schema one rename to postgres");
  ASSERT_OK_AND_ASSIGN(const auto store, Open(conformance::Streams(), In("$user")));
  EXPECT_OK(store->CheckReady(Soon()));
}

TEST_F(SearchPathTest, NothingReachesAStoreOutsideThePathOfTheRole) {
  const Options plain = OptionsFor(url());
  const auto names_cure =
      StatusIs(absl::StatusCode::kFailedPrecondition, HasSubstr("options=-csearch_path%3DSCHEMA"));
  EXPECT_THAT(TryOpen(plain), names_cure);
  const std::string set_path =
      "alter role postgres in database " + Value("select current_database()") + " set search_path=";
  Run(set_path + "two");
  EXPECT_THAT(TryOpen(plain), names_cure);
  EXPECT_THAT(Migrate(plain), names_cure);
  EXPECT_THAT(Inspect(plain).value().path_fit, names_cure);
  EXPECT_EQ(Value("select count(*) from one.halo_streams"), "0");
  EXPECT_OK(TryOpen(In("one")));
  Run(set_path + "two, one");
  EXPECT_OK(TryOpen(plain));
}

TEST_F(SearchPathTest, ThePathHoldsBehindAPoolerThatDropsIt) {
  ASSERT_OK_AND_ASSIGN(
      const auto pooler,
      support::PgBouncer::Start(support::SharedCluster(),
                                {.settings = {{"ignore_startup_parameters", "options"}}}));
  const Options two = OptionsFor(WithPath(pooler->Through(url()), "two"));
  EXPECT_THAT(TryOpen(two), NamesBothSchemas());
  ASSERT_OK(MigrateNewStore(two));
  ASSERT_OK(TryOpen(two));
  EXPECT_EQ(Value("select count(*) from two.halo_streams"), "3");
  EXPECT_EQ(Value("select count(*) from one.halo_streams"), "0");
  ASSERT_OK_AND_ASSIGN(const auto foreign, BeginForeign(two, /*writes=*/true));
  EXPECT_EQ(foreign->Run("select current_schema()::text", {}).value()[0][0], "two");
}

TEST_F(SearchPathTest, TheDirectUrlAndARereadOneAreHeldToTheirPaths) {
  Options options = In("one");
  options.direct_url = In("two").url;
  EXPECT_THAT(TryOpen(options), NamesBothSchemas());

  options = In("one");
  std::string current = options.url;
  options.read_url = [&current] { return current; };
  ASSERT_OK_AND_ASSIGN(const auto store, Open(conformance::Streams(), options));
  current = In("two").url;
  EXPECT_THAT(store->CheckReady(Soon()), NamesBothSchemas());
}

TEST_F(SearchPathTest, ASecondStoreIsMadeOnRequestAndKeptApart) {
  EXPECT_THAT(MigrateNewStore(In("absent")),
              StatusIs(absl::StatusCode::kFailedPrecondition, HasSubstr("\"absent\"")));
  ASSERT_OK_AND_ASSIGN(const auto applied, MigrateNewStore(In("absent,two")));
  EXPECT_EQ(applied.size(), EmbeddedMigrations().size());
  EXPECT_THAT(MigrateNewStore(In("two")).value(), testing::IsEmpty());
  for (const char* path : {"one", "two"}) {
    ASSERT_OK_AND_ASSIGN(const auto store, Open(conformance::Streams(), In(path)));
    ASSERT_OK_AND_ASSIGN(auto transaction, store->journal().Begin(Soon()));
    ASSERT_OK_AND_ASSIGN(const auto state,
                         transaction->Read({.after = conformance::FromTheStart()}));
    EXPECT_THAT(state.news.rows, testing::IsEmpty()) << path;
    ASSERT_OK(transaction->Append(
        conformance::RowBuilder(state).Add(conformance::kEvents, "", path).rows(), {}));
    ASSERT_EQ(transaction->Commit(Soon()).kind, CommitOutcome::Kind::kCommitted);
  }
  EXPECT_EQ(Value("select encode(record, 'escape') from two.halo_journal"), "two");
  EXPECT_THAT(TryOpen(OptionsFor(url())), NamesBothSchemas());
}

TEST_F(SearchPathTest, ANewStoreGoesIntoTheFirstSchemaAlthoughALaterOneHasAStore) {
  ASSERT_OK(support::SharedCluster().CreateRole("halo_app"));
  Run("create schema postgres");
  for (const auto& [path, schema] : {std::pair{"two,one", "two"}, {"$user,one", "postgres"}}) {
    ASSERT_OK_AND_ASSIGN(const auto applied, MigrateNewStore(In(path), "halo_app"));
    EXPECT_EQ(applied.size(), EmbeddedMigrations().size()) << path;
    ASSERT_OK_AND_ASSIGN(const auto again, MigrateStore(In(path), "halo_app", true));
    EXPECT_EQ(again.schema, schema);
    EXPECT_THAT(again.applied, testing::IsEmpty());
  }
  EXPECT_EQ(Value("select has_table_privilege('halo_app', 'one.halo_journal', 'select')"), "f");
}

TEST_F(SearchPathTest, ANewStoreGrantsNoStoreThatIsThereAlready) {
  ASSERT_OK(support::SharedCluster().CreateRole("halo_app"));
  for (const char* path : {"absent,one", "$user,one", "one"}) {
    EXPECT_THAT(
        MigrateNewStore(In(path), "halo_app"),
        StatusIs(absl::StatusCode::kFailedPrecondition, HasSubstr("\"one\", already has a store")));
    EXPECT_OK(MigrateNewStore(In(path)));
  }
  EXPECT_EQ(Value("select has_table_privilege('halo_app', 'one.halo_journal', 'select')"), "f");
}

class RowSecurityTest : public PostgresTest {
 protected:
  void SetUp() override {
    ASSERT_NO_FATAL_FAILURE(PostgresTest::SetUp());
    ASSERT_OK(support::SharedCluster().CreateRole("halo_app"));
    ASSERT_OK(Migrate(OptionsFor(url()), "halo_app"));
    app_ = OptionsFor(support::WithRole(url(), "halo_app"));
  }

  static auto NamesRowSecurity() {
    return AllOf(HasSubstr("disable row level security"), Not(HasSubstr("postgres::Migrate")));
  }

  Options app_;
};

TEST_F(RowSecurityTest, HiddenMigrationsAreNotCalledMissing) {
  ASSERT_OK_AND_ASSIGN(const auto running, Open(conformance::Streams(), app_));
  Run("alter table halo_schema_migrations enable row level security;"
      "alter table halo_journal enable row level security");
  const auto refused = StatusIs(absl::StatusCode::kFailedPrecondition, NamesRowSecurity());
  EXPECT_THAT(Open(conformance::Streams(), app_), refused);
  EXPECT_THAT(running->CheckReady(Soon()), refused);
  EXPECT_THAT(BeginLoad(conformance::Streams(), app_), refused);
  EXPECT_THAT(Migrate(app_), refused);
  EXPECT_THAT(Inspect(app_).value().row_security.at(0).what,
              HasSubstr("halo_app from using halo_journal, halo_schema_migrations"));
  EXPECT_OK(engine().CheckReady(Soon())) << "it does not apply to the owner";
}

TEST_F(RowSecurityTest, AHiddenJournalIsNotExportedAsEmpty) {
  DiscardingSink sink;
  ASSERT_EQ(Prepared("hidden")->Commit(Soon()).kind, CommitOutcome::Kind::kCommitted);
  ASSERT_OK(DumpDatabase(conformance::Streams(), app_, "halo_shadow_jobs", sink));
  Run("alter table halo_journal enable row level security");
  const auto denied = StatusIs(absl::StatusCode::kPermissionDenied, NamesRowSecurity());
  EXPECT_THAT(DumpDatabase(conformance::Streams(), app_, "halo_shadow_jobs", sink), denied);
  ASSERT_OK_AND_ASSIGN(const auto store, Open(conformance::Streams(), app_));
  EXPECT_THAT(store->journal().Tails(Soon()), denied);
}

TEST(MigrationRightsTest, TheErrorNamesTheRightThatTheRoleLacks) {
  const support::PostgresCluster& cluster = support::SharedCluster();
  ASSERT_OK_AND_ASSIGN(const std::string url, cluster.CreateDatabase("rights"));
  ASSERT_OK(cluster.CreateRole("halo_owner"));
  ASSERT_OK(cluster.CreateRole("halo_app"));
  const Options owner = OptionsFor(support::WithRole(url, "halo_owner"));
  ASSERT_OK(support::Sql(url, "revoke all on schema public from public"));
  EXPECT_THAT(Migrate(owner).status().ToString(), HasSubstr("USAGE"));

  ASSERT_OK(support::Sql(url, "grant usage on schema public to public"));
  const std::string grant = "grant create on schema public to halo_owner";
  EXPECT_THAT(Migrate(owner),
              StatusIs(absl::StatusCode::kPermissionDenied,
                       AllOf(HasSubstr(grant), Not(HasSubstr("postgres::Migrate")))));
  ASSERT_OK(support::Sql(url, grant));
  ASSERT_OK(MigrateTo(MigrationsUpTo(6), owner, "halo_app"));
  EXPECT_THAT(Migrate(OptionsFor(support::WithRole(url, "halo_app"))),
              StatusIs(absl::StatusCode::kPermissionDenied, HasSubstr("as halo_owner")));
  ASSERT_OK(Migrate(owner));
  ASSERT_OK(support::Sql(url, "revoke create on schema public from halo_owner"));
  EXPECT_OK(Migrate(owner, "halo_app")) << "nothing is pending";
}

}  // namespace
}  // namespace engine::postgres::inline libhalo
