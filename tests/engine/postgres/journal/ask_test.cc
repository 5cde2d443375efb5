// News that no thread waits for.

#include <poll.h>

#include "engine/backend/journal.h"
#include "engine/postgres/pool/session.h"
#include "tests/conformance/conformance.h"
#include "tests/engine/postgres/fixture.h"
#include "tests/support/poll.h"
#include "tests/support/row_builder.h"

namespace engine::postgres::inline libhalo {
namespace {

using conformance::FromTheStart;
using conformance::kThings;
using support::AppendOne;

class AskTest : public PostgresTest {
 protected:
  // There has to be a connection at hand.
  std::unique_ptr<PendingNews> Ask(const Cursors& after) {
    EXPECT_OK(journal().Tails(Soon()));
    std::unique_ptr<PendingNews> pending = journal().AskAfterUnlessFarBehind(after);
    EXPECT_NE(pending, nullptr);
    return pending;
  }
  static absl::StatusOr<News> Answer(PendingNews& pending) {
    for (;;) {
      pollfd entry{.fd = pending.descriptor(), .events = POLLIN, .revents = 0};
      if (poll(&entry, 1, 20'000) != 1) {
        return absl::DeadlineExceededError("nothing came");
      }
      if (auto news = pending.Poll()) {
        return *std::move(news);
      }
    }
  }
  static std::vector<Digest> DigestsOf(const News& news) {
    std::vector<Digest> digests;
    for (const Record& row : news.rows) {
      digests.push_back(row.digest);
    }
    return digests;
  }
  absl::StatusOr<News> AskAndWait(const Cursors& after) {
    const std::unique_ptr<PendingNews> pending = Ask(after);
    return Answer(*pending);
  }
};

// A direct connection runs a statement, and a pooled one calls a function.
class AskEitherWayTest : public AskTest, public testing::WithParamInterface<Pooler> {
 protected:
  AskEitherWayTest() { OpenAgain(GetParam()); }
};
INSTANTIATE_TEST_SUITE_P(Routes, AskEitherWayTest,
                         testing::Values(Pooler::kNone, Pooler::kTransaction),
                         [](const auto& info) { return info.index == 0 ? "Direct" : "Pooled"; });

TEST_F(AskTest, AnswersAsReadAfterDoes) {
  for (int row = 0; row < 3; ++row) {
    ASSERT_OK_AND_ASSIGN(const News news, AskAndWait(FromTheStart()));
    ASSERT_OK_AND_ASSIGN(const News read, journal().ReadAfter(FromTheStart(), Soon()));
    EXPECT_EQ(news.after, read.after);
    EXPECT_EQ(DigestsOf(news), DigestsOf(read));
    EXPECT_EQ(news.origin, read.origin);
    EXPECT_TRUE(news.complete);
    AppendOne(journal(), kThings, "a", std::to_string(row));
  }
  ASSERT_OK_AND_ASSIGN(const News all, AskAndWait(FromTheStart()));
  EXPECT_EQ(all.rows.size(), 3U);
}

TEST_P(AskEitherWayTest, AQuietServersFirstCommitIsSeen) {
  // Other databases of a shared cluster would disturb the snapshot.
  ASSERT_OK_AND_ASSIGN(const auto cluster, support::PostgresCluster::Start());
  UseCluster(*cluster);
  const Record first = AppendOne(journal(), kThings, "a", "1");
  Cursors after = FromTheStart();
  after.back() = {kThings, first.position, first.digest};
  const auto settle = [&] {
    Pause(std::chrono::milliseconds(50));  // The commit's notification is a transaction too.
    for (int i = 0; i < 3; ++i) {
      EXPECT_TRUE(AskAndWait(after).value().rows.empty());
    }
  };
  settle();
  EXPECT_EQ(AskAndWait(FromTheStart()).value().rows.size(), 1U) << "other cursors";
  settle();
  AppendOne(journal(), kThings, "a", "2");
  EXPECT_EQ(AskAndWait(after).value().rows.size(), 1U) << "a commit";
  OpenAgain();
}

// A crash can repeat a snapshot on the same server, but it ends every session.
TEST_F(AskTest, AQuietSnapshotCountsOnlyInItsOwnSession) {
  ASSERT_OK_AND_ASSIGN(const auto cluster,
                       support::PostgresCluster::Start({.settings = {{"autovacuum", "off"}}}));
  UseCluster(*cluster);
  Run("insert into halo_journal values (2, 1, 1, null, null, 0, now(), 0, 0, 'x')");
  const std::string snapshot = "(select snapshot from halo_catch_up('{}', '{}', 0, null, null))";
  const auto rows_since = [this](const std::string& quiet) {
    return Value(
        "select count(record) from halo_catch_up('{2}', '{0}', 0, pg_postmaster_start_time(), " +
        quiet + ")");
  };
  EXPECT_EQ(rows_since(snapshot), "0");
  EXPECT_EQ(rows_since("'" + Value(snapshot) + "'"), "1");
  EXPECT_EQ(rows_since("'" + Value(snapshot) + ";' || " + snapshot), "0");
}

TEST_F(AskTest, ADirectConnectionDoesNotTrustTheSnapshotOfAnother) {
  ASSERT_OK_AND_ASSIGN(const auto cluster,
                       support::PostgresCluster::Start({.settings = {{"autovacuum", "off"}}}));
  UseCluster(*cluster);
  const auto count_probes = [this] {
    EXPECT_OK(journal().ReadAfter(FromTheStart(), Soon()));
    // A session reports its statistics when it ends.
    Run("select pg_terminate_backend(pid, 10000) from pg_stat_activity"
        " where datname = current_database() and pid <> pg_backend_pid()");
    return std::stoi(Value("select pg_stat_get_numscans('halo_journal_pkey'::regclass)"));
  };
  count_probes();
  const int before = count_probes();
  EXPECT_TRUE(support::WaitFor([&] { return count_probes() > before; },
                               Deadline::After(std::chrono::seconds(3))));
  OpenAgain();
}

TEST_F(AskTest, AReaderThatIsFarBehindGetsRowsUnlessItDeclinesThem) {
  Run("insert into halo_journal select 2, n, n, null, null, 0, now(), 0, 0, 'x'"
      " from generate_series(1, 1001) n");
  const News declined = AskAndWait(FromTheStart()).value();
  EXPECT_FALSE(declined.complete);
  EXPECT_TRUE(declined.rows.empty());
  EXPECT_EQ(Answer(*journal().AskAfter(FromTheStart())).value().rows.size(), 1001U);
  EXPECT_EQ(journal().ReadAfter(FromTheStart(), Soon()).value().rows.size(), 1001U);
  EXPECT_EQ(AskAndWait({{support::kEvents, Position{2}}}).value().rows.size(), 999U);
}

TEST_P(AskEitherWayTest, AStreamThatWasCompactedPastTheCursorIsDeclinedWithOrWithoutAGap) {
  ASSERT_OK(journal().Tails(Soon()));  // Opening it fills halo_streams.
  Run("insert into halo_journal select 2, n, n, null, null, 0, now(), 0, 0, 'x'"
      " from generate_series(1, 3) n; update halo_streams"
      " set floor = 2, floor_digest = 0, floor_rows = 0, floor_sum = 0 where stream_id = 2");
  EXPECT_FALSE(AskAndWait(FromTheStart()).value().complete);
  Run("delete from halo_journal where position = 1");
  EXPECT_FALSE(AskAndWait(FromTheStart()).value().complete);
  EXPECT_EQ(AskAndWait({{support::kEvents, Position{1}}}).value().rows.size(), 2U);
}

TEST_P(AskEitherWayTest, MoreThanAPageOfBytesIsDeclined) {
  Run("insert into halo_journal select 2, n, n, null, null, 0, now(), 0, 0,"
      " repeat('x', 1000000)::bytea from generate_series(1, 9) n");
  EXPECT_FALSE(AskAndWait(FromTheStart()).value().complete);
  EXPECT_EQ(AskAndWait({{support::kEvents, Position{1}}}).value().rows.size(), 8U);
  Run("update halo_journal set stream_id = 1 where position = 9");
  EXPECT_FALSE(AskAndWait({{support::kAudit, Position{8}}, {support::kEvents}}).value().complete);
}

TEST_P(AskEitherWayTest, AHundredRowsThatFitAPageAreNotDeclined) {
  Run("insert into halo_journal select 2, n, n, null, null, 0, now(), 0, 0,"
      " repeat('x', case when n > 95 then 1000000 else 1 end)::bytea from generate_series(1, 100) "
      "n");
  EXPECT_EQ(AskAndWait(FromTheStart()).value().rows.size(), 100U);
}

TEST_F(AskTest, SeesWhatWasAcknowledgedBeforeItWasAsked) {
  for (int round = 0; round < 100; ++round) {
    Cursors after = FromTheStart();
    const Record row = AppendOne(journal(), kThings, "a", std::to_string(round));
    for (StreamCursor& cursor : after) {
      if (cursor.stream == kThings) {
        cursor = {kThings, Position{Raw(row.position) - 1}, Digest::kEmpty};
      }
    }
    ASSERT_OK_AND_ASSIGN(const News news, AskAndWait(after));
    ASSERT_EQ(news.rows.size(), 1U) << round;
    EXPECT_EQ(news.rows[0].digest, row.digest);
  }
}

TEST_F(AskTest, AnUnansweredQuestionLeavesNoAnswerForTheNext) {
  AppendOne(journal(), kThings, "a", "1");
  Ask(FromTheStart());
  ASSERT_OK_AND_ASSIGN(const std::vector<StreamTail> tails, journal().Tails(Soon()));
  EXPECT_EQ(tails.size(), conformance::Streams().size());
  ASSERT_OK_AND_ASSIGN(const News news, AskAndWait(FromTheStart()));
  EXPECT_EQ(news.rows.size(), 1U);
}

TEST_F(AskTest, ASessionThatIsEndedMeanwhileIsUnavailable) {
  const std::unique_ptr<PendingNews> pending = Ask(FromTheStart());
  Run("select pg_terminate_backend(pid) from pg_stat_activity"
      " where pid <> pg_backend_pid() and datname = current_database()");
  // It had answered before, or is told that it is over; either way the next one is sound.
  const absl::StatusOr<News> news = Answer(*pending);
  EXPECT_TRUE(news.ok() || absl::IsUnavailable(news.status())) << news.status();
  EXPECT_OK(AskAndWait(FromTheStart()));
}

TEST_F(AskTest, WithoutAConnectionAtHandThereIsNoQuestion) {
  EXPECT_NE(Ask(FromTheStart()), nullptr);
  Run("select pg_terminate_backend(pid) from pg_stat_activity"
      " where pid <> pg_backend_pid() and datname = current_database()");
  EXPECT_EQ(journal().AskAfter(FromTheStart()), nullptr);
}

TEST_F(AskTest, AJournalThatIsGoneIsUnavailable) {
  EXPECT_OK(AskAndWait(FromTheStart()));
  Run("drop table halo_journal cascade");
  const std::unique_ptr<PendingNews> pending = journal().AskAfterUnlessFarBehind(FromTheStart());
  ASSERT_NE(pending, nullptr);
  EXPECT_FALSE(Answer(*pending).ok());
}

}  // namespace
}  // namespace engine::postgres::inline libhalo
