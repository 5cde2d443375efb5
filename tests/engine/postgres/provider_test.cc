// Servers that differ from a plain Postgres. A test imitates one by replacing built-in functions in
// its own database.

#include <absl/strings/str_format.h>
#include <gmock/gmock.h>

#include "engine/base/reason.h"
#include "engine/postgres/journal/journal.h"
#include "engine/postgres/pool/session.h"
#include "engine/postgres/sql/ask.h"
#include "tests/engine/postgres/fixture.h"

namespace engine::postgres::inline libhalo {
namespace {

class ProviderTest : public PostgresTest {
 protected:
  // The original stays available as real_NAME.
  void Override(const std::string& name, const std::string& types, const std::string& result,
                const std::string& body) {
    Run(
        absl::StrFormat("alter function pg_catalog.%1$s(%2$s) rename to real_%1$s;"
                        "create function pg_catalog.%1$s(%2$s) returns %3$s language plpgsql as $$ "
                        "begin %4$s end $$",
                        name, types, result, body));
  }
  void SetOnDatabase(const std::string& setting) {
    Run("alter database " + Value("select current_database()") + " set " + setting);
  }
  Options Counted() {
    Options options = OptionsFor(url());
    options.stats = std::make_shared<Stats>();
    return options;
  }
  // Returns a setting as it is for our statements.
  std::string OurSetting(const std::string& name, Pooler pooler) {
    const Connector connector(*ParseAddress(url(), false, "test"), pooler, Counted());
    const Statements statements("public");
    const Statement show{"", "select current_setting('" + name + "', true)"};
    const auto connection = connector.Connect(statements, Soon());
    const absl::StatusOr<Result> shown =
        connection.ok() ? AskOn(**connection, statements, {show, {}}, Soon()) : connection.status();
    return shown.ok() ? std::string(shown->Bytes(0, 0)) : shown.status().ToString();
  }
};

TEST_F(ProviderTest, WithoutWalFunctionsTheTimelineIsZero) {
  Run("create table refusal as select '' as state");
  Override("pg_current_wal_insert_lsn", "", "pg_lsn",
           "raise 'refused' using errcode = (table public.refusal);");
  for (const std::string state : {"55000", "0A000", "42501"}) {
    Run("update refusal set state = '" + state + "'");
    const Options options = Counted();
    ASSERT_OK_AND_ASSIGN(const auto store, Open(conformance::Streams(), options));
    ASSERT_OK_AND_ASSIGN(const LeaseAnswer lease,
                         store->leases().Acquire("l", "a", std::chrono::minutes(1), Soon()));
    EXPECT_TRUE(lease.held);
    EXPECT_OK(store->presence().Beat({"a", {}, {}}, Soon()));
    EXPECT_EQ(options.stats->errors(), 0U);
  }
  EXPECT_EQ(Value("select array_agg(timeline) from halo_epoch where isfinite(server_start)"),
            "{0}");
  Run("update halo_epoch set server_start = server_start - interval '1 hour'");
  EXPECT_OK(engine().presence().NoteLife(Soon()));
  EXPECT_EQ(Value("select array_agg(timeline) from halo_epoch where isfinite(server_start)"),
            "{0,0}")
      << "another start";
}

TEST_F(ProviderTest, TheClientCheckIsSetOnlyWhereItIsAccepted) {
  EXPECT_EQ(OurSetting("client_connection_check_interval", Pooler::kNone), "500ms");
  Override("set_config", "text, text, bool", "text",
           "if $1 = 'client_connection_check_interval' then raise invalid_parameter_value; end if;"
           " return real_set_config($1, $2, $3);");
  EXPECT_EQ(OurSetting("client_connection_check_interval", Pooler::kNone), "0");
}

TEST_F(ProviderTest, TransactionTimeoutIsSwitchedOff) {
  const bool is_built_in = !Value("select current_setting('transaction_timeout', true)").empty();
  if (!is_built_in) {
    const std::string name = "regexp_replace($1, '^transaction_timeout', 'fake.timeout')";
    Override("set_config", "text, text, bool", "text",
             "return real_set_config(" + name + ", $2, $3);");
    Override("current_setting", "text, bool", "text",
             "return real_current_setting(" + name + ", $2);");
  }
  SetOnDatabase(is_built_in ? "transaction_timeout = '1s'" : "fake.timeout = '1s'");
  EXPECT_EQ(OurSetting("transaction_timeout", Pooler::kNone), "0");
  EXPECT_EQ(OurSetting("transaction_timeout", Pooler::kTransaction), "0");

  Options options = OptionsFor(url());
  options.pooler = Pooler::kTransaction;
  ASSERT_OK_AND_ASSIGN(const auto store, Open(conformance::Streams(), options));
  const ScanOptions slow = {.after = conformance::FromTheStart(), .on_tails = [&](auto) {
                              Pause(std::chrono::milliseconds(is_built_in ? 1200 : 0));
                              return absl::OkStatus();
                            }};
  EXPECT_OK(store->journal().Scan(slow, [](auto) { return absl::OkStatus(); }, Soon()));
}

TEST_F(ProviderTest, AFrozenDatabaseServesReadsAndTakesNoWrites) {
  ASSERT_EQ(Prepared("one")->Commit(Soon()).kind, CommitOutcome::Kind::kCommitted);
  SetOnDatabase("default_transaction_read_only = on");
  const std::string host = support::SharedCluster().socket_directory();
  for (const std::string& way : {url(), absl::StrFormat("%s&host=%s,%s", url(), host, host)}) {
    EXPECT_OK(Migrate(OptionsFor(way))) << "nothing is pending";
    EXPECT_EQ(ReasonOf(Migrate(OptionsFor(way), "postgres").status()), Reason::kReadOnly);
    ASSERT_OK_AND_ASSIGN(const auto store, Open(conformance::Streams(), OptionsFor(way)));
    EXPECT_OK(store->journal().ReadAfter(conformance::FromTheStart(), Soon()));
    for (const absl::Status& write :
         {store->journal().Begin(Soon()).status(), store->CheckReady(Soon()),
          store->presence().Beat({"a", {}, {}}, Soon()).status(),
          store->key_value().Add("k", "v", std::nullopt, Soon()).status(),
          store->leases().Acquire("l", "a", std::chrono::minutes(1), Soon()).status()}) {
      EXPECT_EQ(ReasonOf(write), Reason::kReadOnly) << write;
    }
  }
}

TEST_F(ProviderTest, MissingRightsAreAPermanentRefusal) {
  ASSERT_OK(support::SharedCluster().CreateRole("halo_app"));
  const Options options = OptionsFor(support::WithRole(url(), "halo_app"));
  const auto denied = support::StatusIs(absl::StatusCode::kPermissionDenied,
                                        testing::HasSubstr("Migrate(options, ROLE)"));
  ASSERT_THAT(Open(conformance::Streams(), options), denied);
  EXPECT_THAT(Migrate(options), denied);
}

TEST_F(ProviderTest, RequireSynchronousSaysWhereItDoesNotFit) {
  Options options = OptionsFor(url());
  options.require_synchronous = true;
  EXPECT_THAT(Open(conformance::Streams(), options),
              support::StatusIs(absl::StatusCode::kFailedPrecondition,
                                testing::HasSubstr("storage replicates itself")));
}

}  // namespace
}  // namespace engine::postgres::inline libhalo
