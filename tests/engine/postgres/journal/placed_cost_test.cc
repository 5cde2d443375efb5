// Placed writes, their readers and their sweeps walk only indexes, and what they touch does not
// grow with the rows that were written under a stranger's old snapshot (P11).

#include <absl/strings/str_format.h>

#include "tests/engine/postgres/journal/placed_fixture.h"
#include "tests/support/session.h"

namespace engine::postgres::inline libhalo {
namespace {

class PlacedCostTest : public PlacedRowsTest {
 protected:
  static constexpr int kRounds = 10;

  void SetUp() override {
    ASSERT_NO_FATAL_FAILURE(PlacedRowsTest::SetUp());
    writer_.reset();
    other_.reset();
    for (const std::string table : {"halo_journal", "halo_durable", "halo_calls"}) {
      Run("alter table " + table + " set (autovacuum_enabled = off)");
    }
  }

  // Leaves what that many placed writes and their sweeps would.
  void WriteAndSweep(int writes) {
    Run(absl::StrFormat(R"sql(
      create temporary table written as
        select halo_mark() + n as n from generate_series(1, %d) n;
      insert into halo_journal select 3, n, n, 'key', null, 16, now(), 0, 0, '' from written;
      insert into halo_durable select n, 0 from written;
      insert into halo_calls select n, 0, n, now(), 0, '{}' from written;
      delete from halo_durable where tx < (select max(n) from written);
      delete from halo_calls)sql",
                        writes));
  }

  // Returns a sum over the three tables' statistics. A session reports to those when it ends.
  std::int64_t Statistic(const std::string& sum) {
    const std::string sessions =
        "select count(*) from pg_stat_activity where datname = current_database()"
        " and pid <> pg_backend_pid() and state <> 'idle in transaction'";
    std::string before;
    std::string value;
    // The collector of Postgres 14 takes a moment longer.
    const bool has_collector = Value("show server_version_num") < "150000";
    const auto is_settled = [&] {
      before = std::exchange(
          value, Value("select sum(" + sum +
                       ") from pg_stat_user_tables join pg_statio_user_tables using (relname)"
                       " where relname in ('halo_journal', 'halo_durable', 'halo_calls')"));
      return value == before;
    };
    EXPECT_TRUE(support::WaitFor([&] { return Value(sessions) == "0"; }, Soon()));
    EXPECT_TRUE(
        support::WaitFor(is_settled, Soon(), std::chrono::milliseconds(has_collector ? 600 : 1)));
    return std::stoll(value);
  }

  void Work(int rounds) {
    const auto process = support::OpenPatient(url());
    Journal& journal = process->journal();
    const Dependencies reads{
        .read_keys = {"none"}, .model_streams = {support::kEvents}, .declarations = 7};
    for (int i = 0; i < rounds; ++i) {
      const StreamTail last = support::EndsOf(journal).tails.back();
      EXPECT_OK(Call(journal).Add(support::kThings, "key", "").DependOn(reads).Commit().commit.why);
      EXPECT_OK(journal.ReadAfter({{last.stream, last.position, last.digest}}, Soon()));
      EXPECT_OK(journal.Begin(Soon()));
      EXPECT_OK(process->presence().Beat({"process", {}, {}}, Soon()));
      EXPECT_OK(journal.SweepPlacements(2, Soon()));
    }
  }

  // It leaves out the first round, in which a new process finds where the sweeps have got to.
  std::int64_t BlocksOfARound() {
    const std::string blocks = "heap_blks_hit + heap_blks_read + idx_blks_hit + idx_blks_read";
    const std::int64_t start = Statistic(blocks);
    Work(1);
    const std::int64_t first = Statistic(blocks) - start;
    Work(1 + kRounds);
    return (Statistic(blocks) - start - 2 * first) / kRounds;
  }
};

TEST_F(PlacedCostTest, NothingGrowsUnderAnOldSnapshot) {
  WriteAndSweep(500);
  support::Session stranger(url());
  ASSERT_TRUE(stranger.Run("begin isolation level repeatable read; select 1").ok);
  const std::int64_t before = BlocksOfARound();
  WriteAndSweep(30'000);
  EXPECT_GT(before, 0);
  EXPECT_LE(BlocksOfARound(), 2 * before) << "only the indexes have a level more";
}

TEST_F(PlacedCostTest, NoTableIsScannedAlthoughItIsSmallAndAnalysed) {
  Run("analyze");
  const std::int64_t scans = Statistic("seq_scan");
  Work(kRounds);
  EXPECT_EQ(Statistic("seq_scan"), scans);
  EXPECT_EQ(Statistic("n_tup_upd"), 0);
}

}  // namespace
}  // namespace engine::postgres::inline libhalo
