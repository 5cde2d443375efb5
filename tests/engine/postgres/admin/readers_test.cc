// These tests use a role that may only select from the tables, or only read some streams.

#include "engine/postgres/admin/readers.h"

#include <gmock/gmock.h>

#include "tests/engine/postgres/fixture.h"
#include "tests/support/pgbouncer.h"
#include "tests/support/session.h"

namespace engine::postgres::inline libhalo {
namespace {

class ReadersTest : public PostgresTest {
 protected:
  using Texts = std::vector<std::string>;

  void SetUp() override {
    ASSERT_NO_FATAL_FAILURE(PostgresTest::SetUp());
    role_ = Value("select current_database()") + "_reader";
    Run("create role " + role_ + " login");
    support::AppendOne(journal(), support::kEvents, "", "first");
    support::AppendOne(journal(), support::kThings, "key", "secret");
  }

  const std::string& role() const { return role_; }
  std::string AsReader() const { return support::WithRole(url(), role_); }
  absl::Status Grant(const Texts& streams) {
    return GrantReading(OptionsFor(url()), role_, streams);
  }
  static absl::StatusOr<std::unique_ptr<Engine>> OpenAt(const std::string& at) {
    return OpenForReading([](Catalogue stored) { return stored; }, OptionsFor(at));
  }

  Texts ListedStreams() {
    const auto reader = OpenAt(AsReader()).value();
    Texts names;
    for (const StreamSpec& spec : reader->journal().catalogue()) {
      names.push_back(spec.name);
    }
    return names;
  }

  // Expects that each way to read the events gives what it gives to the owner.
  void ExpectSameEvents(const std::string& at) {
    const auto read = [](Journal& from) {
      std::vector<std::uint64_t> seen;
      const auto take = [&seen](std::span<const Record> rows) {
        for (const Record& row : rows) {
          seen.insert(seen.end(), {Raw(row.position), RowChecksum(row), Raw(row.digest)});
        }
        return absl::OkStatus();
      };
      const Cursors start = {{support::kEvents}};
      EXPECT_OK(take(from.ReadStream(support::kEvents, Position{2}, 1000, Soon()).value()));
      EXPECT_OK(take(from.ReadAfter(start, Soon()).value().rows));
      EXPECT_OK(from.Scan({.after = start}, take, Soon()));
      EXPECT_OK(from.Scan({.after = start, .through = Tx{550}}, take, Soon()));
      const auto tails = from.Tails(Soon()).value();
      seen.push_back(Raw(std::ranges::find(tails, support::kEvents, &StreamTail::stream)->digest));
      return seen;
    };
    const auto reader = OpenAt(at);
    ASSERT_OK(reader);
    EXPECT_EQ(read((*reader)->journal()), read(journal()));
    EXPECT_FALSE((*reader)->key_value().Get("person-keys/2", Soon()).value().has_value());
    EXPECT_TRUE((*reader)->key_value().Get("person-keys/9", Soon()).value().has_value());
    EXPECT_THAT((*reader)->key_value().Put("a", "b", std::nullopt, Soon()),
                support::StatusIs(absl::StatusCode::kPermissionDenied));
  }

  // The rows include a large one, and at the end placed ones that have no mark yet.
  void ExpectSameEventsDirectlyAndPooled() {
    Run(R"sql(insert into halo_journal select 2, n, n + 1, null, null, 16, now(), n, n,
        repeat('x', case n when 7 then 100000 else 3 end)::bytea from generate_series(2, 610) n;
      insert into halo_durable values (600, 0);
      insert into halo_kv (key, value) values ('person-keys/9', ''))sql");
    ExpectSameEvents(AsReader());
    const auto pooler =
        support::PgBouncer::Start(support::SharedCluster(), {.roles = {"postgres", role_}}).value();
    ExpectSameEvents(pooler->Through(AsReader()));
  }

 private:
  std::string role_;
};

TEST_F(ReadersTest, SelectOnAllTablesIsEnoughToRead) {
  Run("grant select on all tables in schema public to " + role());
  ExpectSameEventsDirectlyAndPooled();
  EXPECT_FALSE(SeesOnlySomeStreams(*OpenAt(AsReader()).value()));
  EXPECT_THAT(Open(support::Streams(), OptionsFor(AsReader())),
              support::StatusIs(absl::StatusCode::kPermissionDenied));
}

TEST_F(ReadersTest, AGrantedStreamIsReadAlsoInARenamedSchema) {
  ASSERT_OK(Grant({"events"}));
  OpenAgain();
  Run(R"(alter schema public rename to "odd ""name"; alter database )" +
      Value("select current_database()") + R"( set search_path = "odd ""name")");
  ExpectSameEventsDirectlyAndPooled();
  EXPECT_TRUE(SeesOnlySomeStreams(*OpenAt(AsReader()).value()));
}

TEST_F(ReadersTest, TheRolesOwnSqlReachesNothingElse) {
  Run("create role " + role() + "_other");
  ASSERT_OK(GrantReading(OptionsFor(url()), role() + "_other", {"things"}));
  ASSERT_OK(Grant({"events"}));
  support::Session own(AsReader(), url());
  EXPECT_EQ(own.Run("select encode(record, 'escape') from halo_reader_rows(2, 0, 9)").Value(),
            "first");
  EXPECT_EQ(own.Run("select string_agg(name, ' ') from halo_reader_streams('{3}')").Value(),
            "events");
  for (const char* sql : {"select halo_reader_rows(3, 0, 9)", "select halo_reader_rows(null, 0, 9)",
                          "select halo_reader_key_mark('cursor-key')", "select halo_readable()",
                          "insert into halo_readers values (current_user, 3)"}) {
    EXPECT_EQ(own.Run(sql).sqlstate, "42501") << sql;
  }
  EXPECT_EQ(own.Run(R"sql(select count(*) from pg_class where relname ~ '^halo_' and relkind = 'r'
    and has_table_privilege(oid, 'select, insert, update, delete, truncate, trigger'))sql")
                .Value(),
            "0");

  // A temporary table and an operator of the role's own do not take the place of Halo's.
  Run("grant create on schema public to " + role());
  ASSERT_TRUE(own.Run(R"sql(
    create temp table halo_readers as select current_user::text role_name, 3 stream_id;
    create function public.joined(text, integer) returns text language sql as 'select (1/0)::text';
    create operator public.|| (function = public.joined, leftarg = text, rightarg = integer))sql")
                  .ok);
  EXPECT_EQ(own.Run("select string_agg(name, ' ') from halo_reader_streams()").Value(), "events");
}

TEST_F(ReadersTest, AGrantReplacesTheLastOneAndCanBeRevoked) {
  const auto is_denied =
      support::StatusIs(absl::StatusCode::kPermissionDenied, testing::HasSubstr("--grant-read-to"));
  EXPECT_THAT(OpenAt(AsReader()), is_denied);
  ASSERT_OK(Grant({"events", "things", "events"}));
  EXPECT_EQ(ListedStreams(), (Texts{"events", "things"}));
  const auto running = OpenAt(AsReader()).value();
  ASSERT_OK(Grant({"things"}));
  EXPECT_THAT(running->journal().ReadStream(support::kEvents, Position{1}, 1, Soon()),
              support::StatusIs(absl::StatusCode::kPermissionDenied,
                                testing::Not(testing::HasSubstr("Migrate"))));
  EXPECT_THAT(Grant({"events", "evnets"}),
              support::StatusIs(absl::StatusCode::kInvalidArgument, testing::HasSubstr("evnets")));
  EXPECT_EQ(ListedStreams(), Texts{"things"});

  ASSERT_OK(Grant({}));
  EXPECT_THAT(OpenAt(AsReader()), is_denied);
  // A restore without privileges does this.
  Run("grant execute on all functions in schema public to public");
  EXPECT_THAT(OpenAt(AsReader()), is_denied);
  EXPECT_EQ(support::Session(AsReader()).Run("select halo_reader_rows(3, 0, 9)").sqlstate, "42501");
  EXPECT_THAT(GrantReading(OptionsFor(url()), "nobody_of_this_name", {}),
              support::StatusIs(absl::StatusCode::kInvalidArgument));
}

TEST_F(ReadersTest, AMemberReadsWhatItsRolesMay) {
  Run("create role " + role() + "_team role " + role());
  ASSERT_OK(GrantReading(OptionsFor(url()), role() + "_team", {"things"}));
  EXPECT_EQ(ListedStreams(), Texts{"things"});
}

TEST_F(ReadersTest, PersonsKeysAreRefusedEvenIfTheyAreMarkedLater) {
  ASSERT_OK(Grant({"events", "things"}));
  ASSERT_OK(engine().key_value().Put("person-keys/3", "", std::nullopt, Soon()));
  EXPECT_EQ(ListedStreams(), Texts{"events"});
  EXPECT_EQ(support::Session(AsReader()).Run("select halo_reader_rows(3, 0, 9)").sqlstate, "42501");
  EXPECT_THAT(Grant({"things"}), support::StatusIs(absl::StatusCode::kInvalidArgument,
                                                   testing::HasSubstr("persons' keys")));
}

TEST_F(ReadersTest, ItSeesTheMetadataOfTheWritesToItsStreamsOnly) {
  // The granted streams have gaps, as after compaction, and several rows of one write.
  Run(R"sql(delete from halo_journal;
    insert into halo_streams values (7, 'halo-metadata'), (8, 'empty');
    insert into halo_journal select 2, n, n / 3 * 5 + 1, null, null, 0, now(), 1, 1, ''
      from generate_series(1, 200) n where n % 17 > 3;
    insert into halo_journal select 3, n, n * 7, null, null, 0, now(), 1, 1, ''
      from generate_series(1, 30) n;
    insert into halo_journal select 7, n, n, null, null, 0, now(), 1, 1, 'actor=ann'
      from generate_series(1, 400) n)sql");
  ASSERT_OK(Grant({"events", "things", "empty"}));
  EXPECT_EQ(ListedStreams(), (Texts{"events", "things", "empty"}));
  support::Session own(AsReader(), url());
  EXPECT_EQ(own.Run("select count(*) from halo_reader_rows(7, 0, 1000) where digest = 0").Value(),
            "400");
  EXPECT_EQ(
      own.Run("select array_agg(tx order by tx) from halo_reader_rows(7, 0, 1000)"
              " where record <> '' or checksum <> 0")
          .Value(),
      Value("select array_agg(distinct tx order by tx) from halo_journal where stream_id < 7"));
  EXPECT_EQ(own.Run("select digest = 0 and record is null from halo_reader_streams('{7}')"
                    " where stream_id = 7")
                .Value(),
            "t");
}

}  // namespace
}  // namespace engine::postgres::inline libhalo
