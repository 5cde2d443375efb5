// The hashes of a placed row, and how such rows get into other stores.

#include "engine/memory/memory.h"
#include "engine/postgres/admin/dump.h"
#include "engine/postgres/admin/loader.h"
#include "engine/sqlite/backend.h"
#include "engine/sqlite/load.h"
#include "tests/engine/store/placed_fixture.h"
#include "tests/support/placed_call.h"
#include "tests/support/private_directory.h"
#include "tests/support/process.h"

namespace engine::inline libhalo {
namespace {

// A pinned row, and two that one call has placed. Their hashes were computed in Python from
// docs/reference/formats/row.md. The time is in 2100, so a database gives it to the later rows too.
std::vector<Record> GoldenRows() {
  const auto row = [](std::uint64_t position, std::uint16_t flags, const std::string& payload,
                      std::uint64_t checksum, std::uint64_t digest) {
    return Record{support::kThings,
                  Position{position},
                  Tx{position == 1 ? 1U : 2U},
                  "node-7",
                  Position{position - 1},
                  flags,
                  Timestamp{4'102'444'800'000'125},
                  checksum,
                  Digest{digest},
                  Payload(payload)};
  };
  return {row(1, 0, "hello", 0xd693ffccaa7b461c, 0x302f424d069fd723),
          row(2, kPlaced, "world", 0xd0f86934b4178020, 0x6364deede86b954c),
          row(3, kPlaced | kTombstone, "", 0x6bb04eb6ae81ffc7, 0x0f321b02ad266c14)};
}

absl::Status AppendAsTheyAre(Journal& journal, std::vector<Record> rows) {
  ASSIGN_OR_RETURN(const auto transaction, journal.Begin(support::Soon()));
  RETURN_IF_ERROR(transaction->Read({}).status());
  RETURN_IF_ERROR(transaction->Append(std::move(rows), {}));
  return transaction->Commit(support::Soon()).why;
}

void ExpectGoldenRows(Journal& journal) {
  const std::vector<Record> golden = GoldenRows();
  const auto stored = journal.ReadStream(support::kThings, {}, 9, support::Soon()).value();
  ASSERT_EQ(stored.size(), golden.size());
  for (std::size_t i = 0; i < golden.size(); ++i) {
    EXPECT_EQ(RowBytes(stored[i]), RowBytes(golden[i])) << i;
    EXPECT_EQ(stored[i].checksum, golden[i].checksum) << i;
    EXPECT_EQ(stored[i].digest, golden[i].digest) << i;
  }
}

postgres::Options NewMigratedDatabase() {
  postgres::Options options;
  options.url = support::SharedCluster().CreateDatabase("copies").value();
  EXPECT_OK(postgres::Migrate(options));
  return options;
}

TEST(PlacedFormatTest, TheProcessGivesTheGoldenHashes) {
  const std::vector<Record> rows = GoldenRows();
  EXPECT_EQ(ContentChecksum(rows[1]), 0x137de1381d4fee65);
  EXPECT_EQ(ContentChecksum(rows[2]), 0x6110f0f0130e1e3e);
  Digest before = Digest::kEmpty;
  for (const Record& row : rows) {
    EXPECT_EQ(RowChecksum(row), row.checksum);
    EXPECT_EQ(ChainDigest(before, row), row.digest);
    before = row.digest;
  }
}

TEST(PlacedFormatTest, TheDatabaseGivesTheGoldenHashes) {
  const auto database = support::OpenPatient(NewMigratedDatabase().url);
  ASSERT_OK(AppendAsTheyAre(database->journal(), {GoldenRows()[0]}));
  support::PlacedCall call(database->journal());
  call.Add(support::kThings, "node-7", "world", Position{1});
  call.Add(support::kThings, "node-7", "", Position{2}, kTombstone);
  ASSERT_OK(call.Commit().commit.why);
  ExpectGoldenRows(database->journal());
}

TEST(PlacedFormatTest, SqliteAndMemoryVerifyAndKeepPlacedRows) {
  const auto directory = support::PrivateDirectory::Make().value();
  const std::unique_ptr<Engine> backends[] = {
      memory::Open(support::Streams()),
      file::Open(support::Streams(), {.dir = directory->path() + "/data"}).value()};
  for (const auto& backend : backends) {
    std::vector<Record> moved = GoldenRows();
    moved.back().previous = Position{1};
    EXPECT_THAT(AppendAsTheyAre(backend->journal(), moved),
                StatusIs(StatusCode::kInvalidArgument, HasSubstr("checksum")));
    ASSERT_OK(AppendAsTheyAre(backend->journal(), GoldenRows()));
    ExpectGoldenRows(backend->journal());
    EXPECT_EQ(backend->journal().BeginPlaced(), nullptr);
  }
}

class PlacedCopyTest : public testing::Test {
 protected:
  // The stores leave a placed row as the last one of `kSums`.
  void SetUp() override { PlaceOne(source.url); }

  static void PlaceOne(const std::string& url) {
    const auto store = OpenPlacing(url, {kSums});
    const auto other = OpenPlacing(url, {kSums});
    Outpace(*store, *other);
    ASSERT_OK(Commit(*store, {kSums.Append("a", "1")}));
    ASSERT_EQ(other->History(kSums, "a").value().back().flags, kEventRecord | kPlaced);
  }
  static int SumIn(const std::string& where) {
    return OpenPlacing(where, {kSums})->Read(kSums, "a", Freshness::kCached).value();
  }

  const postgres::Options source = NewMigratedDatabase();
  const std::unique_ptr<support::PrivateDirectory> directory =
      support::PrivateDirectory::Make().value();
};

TEST_F(PlacedCopyTest, PlacedRowsGoToADirectoryAndBackIntoADatabaseWithAnOldMark) {
  Catalogue streams;
  const std::string data = directory->path() + "/data";
  {
    const auto store = OpenPlacing(source.url, {kSums});
    streams = RuntimeOf(*store).engine().journal().catalogue();
    const auto loader = sqlite::BeginLoad(streams, data).value();
    ASSERT_OK(postgres::DumpDatabase(streams, source, "halo_shadow_pairs", *loader));
    ASSERT_OK(loader->Commit());
  }
  const postgres::Options target = NewMigratedDatabase();
  ASSERT_OK(support::Sql(target.url, "insert into halo_durable values (1, 1)"));
  {
    const auto loader = postgres::BeginLoad(streams, target).value();
    ASSERT_OK(sqlite::DumpStore(data, streams, *loader));
    ASSERT_OK(loader->Commit());
  }
  EXPECT_EQ(support::SqlValue(target.url, "select count(*) from halo_readable()").value(),
            support::SqlValue(source.url, "select count(*) from halo_journal").value());
  EXPECT_EQ(SumIn(data), 1);
  PlaceOne(target.url);
  EXPECT_EQ(SumIn(target.url), 2);
}

TEST_F(PlacedCopyTest, ADumpOfThePrecedingReleaseReplacesThemAndMigratesAgain) {
  // A psql from before August 2025 does not know \restrict.
  constexpr char kRestore[] = R"(
    tar -xzOf "$0/tests/released/f6139a6/library.tar.gz" library/postgres/dump.sql |
      grep -vE '^\\(un)?restrict ' | psql -Xq -v ON_ERROR_STOP=1 "$1"
    pg_dump --format=custom "$1" | pg_restore --clean --if-exists --single-transaction -d "$2")";
  const std::string old = support::SharedCluster().CreateDatabase("old").value();
  ASSERT_OK(support::RunToSuccess(
      {.argv = {"bash", "-eo", "pipefail", "-c", kRestore, HALO_SOURCE_ROOT, old, source.url}},
      support::Soon()));
  EXPECT_THAT(postgres::Migrate(source).value(),
              ElementsAre("0008_barriers.sql", "0009_readers.sql", "0010_releases.sql"));
  const auto value = [this](const char* sql) { return support::SqlValue(source.url, sql).value(); };
  EXPECT_EQ(value("select count(*) from halo_durable full join halo_calls using (call_id)"), "0");

  const StreamId later{99};
  const auto database = support::OpenPatient(source.url, {{.id = later, .name = "later"}});
  ASSERT_OK(support::PlacedCall(database->journal()).Add(later, "", "").Commit().commit.why);
  EXPECT_EQ(value("select count(*) - 1 from halo_readable()"),
            support::SqlValue(old, "select count(*) from halo_journal").value());
  // The dump has put its own versions of these routines in place.
  EXPECT_EQ(value("select count(*) from pg_proc where prosrc like '%halo_readable()%'"
                  " and proname in ('halo_tails', 'halo_catch_up')"),
            "2");
}

}  // namespace
}  // namespace engine::inline libhalo
