// Nobody reads a placed row before its mark, and no row stays without one.

#include <map>

#include "engine/base/thread.h"
#include "engine/postgres/admin/dump.h"
#include "engine/postgres/journal/backlog.h"
#include "tests/engine/postgres/journal/placed_fixture.h"
#include "tests/support/pgbouncer.h"

namespace engine::postgres::inline libhalo {
namespace {

using support::kThings;

// Notes the newest transaction of the rows and responses that it gets.
struct NewestOfDump final : LoadSink {
  absl::Status SetFloor(StreamId /*stream*/, const Floor& /*floor*/) override { return {}; }
  absl::Status AddRecords(std::span<const Record> records) override {
    row = records.empty() ? row : std::max(row, records.back().tx);
    return {};
  }
  absl::Status AddRows(const SideTable& table, std::span<const SideRow> rows) override {
    responses += std::string_view(table.name) == "halo_idempotency" ? rows.size() : 0;
    return {};
  }

  Tx row = Tx::kBeforeFirst;
  std::size_t responses = 0;
};

class PlacedMarksTest : public PlacedRowsTest {
 protected:
  using Sightings = std::map<std::string, bool>;

  // Says for each kind of read whether it shows the row that follows `last`.
  static Sightings WhoSeesTheRowAfter(const StreamTail& last, Journal& journal) {
    Sightings seen;
    const auto note = [&](const char* reader, std::span<const Record> rows) {
      seen[reader] |= std::ranges::count(rows, Next(last.position), &Record::position) > 0;
    };
    const auto scan = [&note](std::span<const Record> rows) {
      note("scan", rows);
      return absl::OkStatus();
    };
    const auto backlog = [&note](const News& news) {
      note("backlog", news.rows);
      return absl::OkStatus();
    };
    const Cursors end = {{kThings, last.position, last.digest}};
    const Cursors start = support::FromTheStart();
    note("catch-up", journal.ReadAfter(end, Soon()).value().rows);
    note("long catch-up", journal.ReadAfter(start, Soon()).value().rows);
    note("page", journal.ReadStream(kThings, last.position, 9, Soon()).value());
    const auto history = journal.ReadKeyHistory(kThings, Next(last.position), 9, Soon());
    note("key history", history.value_or(std::vector<Record>()));
    EXPECT_OK(journal.Scan({.after = start}, scan, Soon()));
    EXPECT_OK(journal.ReadBacklog(start, backlog, Soon()));
    seen["tails"] = LastTxOf(journal) > last.tx;
    std::unique_ptr<PendingNews> pending;
    std::optional<absl::StatusOr<News>> polled;
    EXPECT_TRUE(support::WaitFor(
        [&] {
          pending = pending ? std::move(pending) : journal.AskAfterUnlessFarBehind(end);
          return pending && (polled = pending->Poll());
        },
        Soon()));
    note("polled catch-up", polled.value().value().rows);
    return seen;
  }

  void ExpectReaders(const StreamTail& last, Journal& pooled, bool should_see) {
    const auto is_right = testing::Each(testing::Pair(testing::_, should_see));
    EXPECT_THAT(WhoSeesTheRowAfter(last, other()), is_right);
    EXPECT_THAT(WhoSeesTheRowAfter(last, pooled), is_right);
    NewestOfDump dump;
    EXPECT_OK(DumpDatabase(support::Streams(), OptionsFor(url()), "halo_shadow_pairs", dump));
    EXPECT_EQ(dump.row > last.tx, should_see);
    EXPECT_EQ(dump.responses, should_see ? 1 : 0);
  }

  void RestoreOnlyTheJournal(int last_tx) {
    Run("create table restored (like halo_journal including all);"
        "insert into restored select * from halo_journal where tx <= " +
        std::to_string(last_tx) +
        "; drop table halo_journal; alter table restored rename to halo_journal");
    writer_ = support::OpenPatient(url());
    other_ = support::OpenPatient(url());
  }
};

TEST_F(PlacedMarksTest, NoReaderSeesARowThatTheStandbyLacks) {
  UseOwnCluster();
  const auto pooler = support::PgBouncer::Start(*cluster_).value();
  const auto pooled = support::OpenPatient(pooler->Through(url()));
  {
    Call backlog(writer());
    for (int i = 0; i < kBacklogRows; ++i) {
      backlog.Add(kThings, "key", "");
    }
    ASSERT_OK(backlog.Commit().commit.why);
  }
  const StreamTail last = support::EndsOf(other()).tails.back();
  NameStandby("absent");
  Call call(writer());
  call.Add(kThings, "key", "late", last.position).Keep(std::string(kAnswerHashBytes, 'k'));
  Thread writing("writer", [&call] { EXPECT_OK(call.Commit().commit.why); });
  EXPECT_TRUE(support::WaitFor([this] { return HasStandbyWaiter(); }, Soon()));
  EXPECT_EQ(Value("select max(tx) from halo_journal"), "3");
  ExpectReaders(last, pooled->journal(), false);
  NameStandby("");
  writing.Join();
  ExpectReaders(last, pooled->journal(), true);
}

// A crash could then leave the stream without a row above its floor.
TEST_F(PlacedMarksTest, CompactionDoesNotRestOnAnUnmarkedRow) {
  const Record first = other().ReadStream(kThings, {}, 1, Soon()).value().at(0);
  const CompactionStep step{kThings, {}, first.position, first.digest, 1, first.checksum, {}};
  LeaveUnmarkedRow();
  EXPECT_FALSE(other().Compact(step, Soon()).ok());
  Run("select halo_mark_last()");
  EXPECT_OK(other().Compact(step, Soon()));
}

TEST_F(PlacedMarksTest, AHeartbeatMarksTheRowsOfADeadWriter) {
  LeaveUnmarkedRow();
  EXPECT_EQ(LastTxOf(other()), Tx{1});
  ASSERT_OK(other_->presence().Beat({"other", {}, {}}, Soon()));
  EXPECT_EQ(LastTxOf(other()), Tx{2});
}

TEST_F(PlacedMarksTest, APlacedWriteMarksTheRowsOfADeadWriter) {
  LeaveUnmarkedRow();
  const PlacedOutcome outcome = Call(other()).Add(kThings, "another", "").Commit();
  ASSERT_OK(outcome.commit.why);
  EXPECT_EQ(outcome.found->news.rows.size(), 2);
  EXPECT_EQ(LastTxOf(other()), Tx{3});
}

TEST_F(PlacedMarksTest, TheLocksHolderSeesOnlyRowsWhoseMarkHasCommitted) {
  LeaveUnmarkedRow();
  const auto transaction = other().Begin(Soon()).value();
  EXPECT_EQ(transaction->Read({}).value().last_tx, Tx{2});
  EXPECT_EQ(Value("select halo_mark()"), "2");
}

TEST_F(PlacedMarksTest, APinnedWritePassesADeadWriterWithOnePooledConnection) {
  const auto pooler = support::PgBouncer::Start(support::SharedCluster(), {.pool_size = 1}).value();
  const auto pooled = support::OpenPatient(pooler->Through(url()));
  LeaveUnmarkedRow();
  EXPECT_EQ(support::AppendOne(pooled->journal(), kThings, "key", "pinned").position, Position{3});
}

TEST_F(PlacedMarksTest, AGuessDoesNotPassAnUnmarkedRow) {
  LeaveUnmarkedRow();
  ASSERT_EQ(LastTxOf(other()), Tx{1});
  const auto guess = other().BeginOptimistic();
  const auto rows = support::RowBuilder(guess->expected()).Add(support::kEvents, "", "").rows();
  const auto [commit, found] = guess->CommitIf({support::FromTheStart()}, rows, {}, Soon(), [] {});
  EXPECT_EQ(commit.kind, CommitOutcome::Kind::kFailed);
  EXPECT_EQ(found.value().last_tx, Tx{1});
  EXPECT_EQ(found.value().news.rows.size(), 1);
}

TEST_F(PlacedMarksTest, TheMarkOfALongerJournalShowsNoNewRow) {
  ASSERT_OK(Place(writer()));
  ASSERT_OK(Place(writer()));
  RestoreOnlyTheJournal(1);
  Call call(writer());
  Run(support::BeforeEachMark("if new.tx > 1 then raise disk_full; end if"));
  EXPECT_EQ(call.Add(kThings, "key", "").Commit().commit.kind, CommitOutcome::Kind::kUnknown);
  EXPECT_EQ(Value("select max(tx) from halo_journal"), "2");
  EXPECT_EQ(LastTxOf(other()), Tx{1});
}

TEST_F(PlacedMarksTest, TheFactsOfALongerJournalHideNoConflict) {
  const Dependencies harmless{.changed_facts = {1}, .declarations = 7};
  const Dependencies reads{.model_streams = {kThings}, .read_facts = {2}, .declarations = 7};
  {
    Call passing(other());
    ASSERT_OK(Call(writer()).Add(kThings, "a", "").DependOn(harmless).Commit().commit.why);
    ASSERT_OK(passing.Add(kThings, "b", "").DependOn(reads).Commit().commit.why);
  }
  RestoreOnlyTheJournal(1);
  Call call(other());
  support::AppendOne(writer(), kThings, "a", "It stores no facts, so it may change any.");
  EXPECT_EQ(call.Add(kThings, "b", "").DependOn(reads).Commit().commit.kind,
            CommitOutcome::Kind::kFailed);
}

TEST_F(PlacedMarksTest, TheSweepLeavesTheHighestMarkAndTheRecentCalls) {
  for (int i = 0; i < 4; ++i) {
    ASSERT_OK(Place(writer()));
  }
  LeaveUnmarkedRow();
  Run("update halo_calls set at = at - interval '121 s' where last_tx <= 3");
  EXPECT_EQ(other().SweepPlacements(2, Soon()).value(), 2);
  EXPECT_EQ(other().SweepPlacements(9, Soon()).value(), 3);
  EXPECT_EQ(other().SweepPlacements(9, Soon()).value(), 0);
  EXPECT_EQ(Value("select array_agg(tx) from halo_durable"), "{5}");
  EXPECT_EQ(Value("select array_agg(last_tx order by last_tx) from halo_calls"), "{4,5,6}");
  EXPECT_EQ(LastTxOf(other()), Tx{5});
}

}  // namespace
}  // namespace engine::postgres::inline libhalo
