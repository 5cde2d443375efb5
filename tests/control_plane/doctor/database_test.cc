// `halo doctor` and `halo-server migrate` on a Postgres that somebody else has set up.

#include "tests/control_plane/plane.h"

namespace plane {
namespace {

using testing::AllOf;
using testing::StartsWith;

// The owner has migrated the database and granted to the serving role, as in the runbook.
class ForeignPostgresTest : public testing::Test {
 protected:
  void SetUp() override { Prepare(support::SharedCluster()); }

  void Prepare(const support::PostgresCluster& cluster) {
    url_ = Must(cluster.CreateDatabase("foreign"));
    for (const char* role : {"their_owner", "their_app", "their_anon"}) {
      Must(cluster.CreateRole(role));
    }
    Run("alter database " + Database() + " owner to their_owner");
    ASSERT_THAT(Migrate("", "--new-store"), AllOf(StartsWith("0 "), Not(HasSubstr("cure"))));
  }

  void Run(const std::string& sql) const { Must(support::Sql(url_, sql)); }
  std::string Database() const {
    return Must(support::SqlValue(url_, "select current_database()"));
  }

  // Both return the exit code and all output. `keys` are added to the URL.
  std::string Migrate(const std::string& keys, const std::string& flag = "--log-level=warn") const {
    return Execute({support::Program("halo-server"), "migrate", "--grant-to=their_app", flag},
                   support::WithRole(url_, "their_owner") + keys);
  }
  std::string Check(const std::string& keys = "") const {
    return Execute({support::Program("halo"), "doctor"},
                   support::WithRole(url_, "their_app") + keys);
  }

  std::string url_;

 private:
  std::string Execute(std::vector<std::string> argv, const std::string& url) const {
    argv.push_back("--database-url-file=" + Must(directory_->Write("url", url)));
    const auto run = Must(support::RunProcess({.argv = argv}, engine::Deadline::Infinite()));
    return std::to_string(run.exit.code) + " " + run.out + run.err;
  }

  const std::unique_ptr<support::PrivateDirectory> directory_ =
      Must(support::PrivateDirectory::Make());
};

TEST_F(ForeignPostgresTest, OtherRolesLoggedParametersAndRowSecurityAreNamed) {
  EXPECT_THAT(Check(), AllOf(StartsWith("0 "), Not(HasSubstr("warn  rights")),
                             Not(HasSubstr("warn  database"))));
  Run("grant all on halo_journal to their_anon;"
      "alter database " +
      Database() + " set log_min_duration_statement = 250");
  const std::string revoke = "`revoke all on public.halo_journal from their_anon`";
  EXPECT_THAT(Migrate(""), AllOf(StartsWith("0 "), HasSubstr(revoke)));
  EXPECT_THAT(Check(), AllOf(StartsWith("0 warn  database      log_min_duration_statement = 250ms"),
                             HasSubstr("set log_parameter_max_length = 0"),
                             HasSubstr("restart the servers"), HasSubstr(revoke)));
  Run("alter table halo_schema_migrations enable row level security");
  EXPECT_THAT(Check(), AllOf(StartsWith("1 fail  rights        row-level security keeps the role"),
                             Not(HasSubstr("is missing"))));
}

TEST_F(ForeignPostgresTest, ASecondTenantGetsAStoreOfItsOwn) {
  Run("alter schema public rename to one; create schema two authorization their_owner");
  const std::string two = "&options=-csearch_path%3Dtwo";
  const auto is_refused =
      AllOf(StartsWith("1 "),
            HasSubstr(R"(PGOPTIONS has the search path "two", but Halo's tables are in "one")"));
  EXPECT_THAT(Migrate(two), is_refused);
  EXPECT_THAT(Check(two), AllOf(is_refused, Not(HasSubstr("--grant-to"))));
  EXPECT_THAT(Check(), AllOf(StartsWith("1 "), HasSubstr("options=-csearch_path%3DSCHEMA")));
  EXPECT_THAT(Migrate(two, "--new-store"), AllOf(StartsWith("0 "), HasSubstr("applied 0001"),
                                                 HasSubstr(R"(in the schema "two")")));
  EXPECT_THAT(Check(two), AllOf(StartsWith("0 "), Not(HasSubstr("search path"))));
}

TEST_F(ForeignPostgresTest, AShortStatementTimeoutFailsNoCheck) {
  Run("alter database " + Database() +
      " set statement_timeout = '1s';"
      "insert into halo_beats values (now(), 'a', 1, 1, '', '', '{}', '{}', '{}', '{}', '{}', "
      "'{}')");
  EXPECT_THAT(Check(), StartsWith("0 "));
}

TEST_F(ForeignPostgresTest, NeonIsDurableWithoutFsync) {
  const auto cluster = Must(support::PostgresCluster::Start(
      {.settings = {{"fsync", "off"}, {"neon.timeline_id", "de200bd42b49cc18"}}}));
  Prepare(*cluster);
  const auto storage = Must(support::PostgresCluster::StartStandby(*cluster, "walproposer"));
  Must(cluster->Set("synchronous_standby_names", "walproposer"));
  cluster->Reload();
  EXPECT_TRUE(Eventually([&] { return Check().starts_with("0 "); })) << Check();
}

}  // namespace
}  // namespace plane
