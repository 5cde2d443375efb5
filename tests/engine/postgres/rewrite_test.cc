// A rewritten table looks empty to a snapshot from before the rewrite.

#include <future>

#include "engine/postgres/admin/dump.h"
#include "engine/postgres/admin/loader.h"
#include "tests/engine/postgres/fixture.h"
#include "tests/support/poll.h"
#include "tests/support/session.h"

namespace engine::postgres::inline libhalo {
namespace {

class RewriteTest : public PostgresTest {
 protected:
  // `count` reads the journal's only row, and waits for a rewrite the second time.
  void ExpectTheRow(const std::function<std::size_t()>& count) {
    EXPECT_EQ(count(), 1U);
    support::Session rewriter(url());
    ASSERT_TRUE(rewriter.Run("begin; alter table halo_journal alter tx type int8 using tx + 0").ok);
    auto counted = std::async(std::launch::async, count);
    EXPECT_TRUE(support::WaitFor([this] { return HasLockWaiter(); }, Soon()));
    EXPECT_TRUE(rewriter.Run("commit").ok);
    EXPECT_EQ(counted.get(), 1U);
  }
};

TEST_F(RewriteTest, ReadersThatWaitedForItSeeEveryRow) {
  support::AppendOne(journal(), support::kEvents, "", "kill");
  for (const std::string isolation : {"'read committed'", "'repeatable read'"}) {
    Run("alter database " + Value("select current_database()") +
        " set default_transaction_isolation = " + isolation);
    for (const Pooler pooler : {Pooler::kNone, Pooler::kTransaction}) {
      SCOPED_TRACE(isolation + (pooler == Pooler::kNone ? " direct" : " pooled"));
      Options options = OptionsFor(url());
      options.pooler = pooler;
      const auto store = Open(support::Streams(), options).value();
      Journal& ours = store->journal();
      const Cursors start = conformance::FromTheStart();
      ExpectTheRow([&] { return ours.ReadAfter(start, Soon()).value().rows.size(); });
      ExpectTheRow([&] { return ours.ReadStream(support::kEvents, {}, 9, Soon()).value().size(); });
      ExpectTheRow([&] {
        std::size_t count = 0;
        const auto add = [&count](std::span<const Record> rows) {
          count += rows.size();
          return absl::OkStatus();
        };
        EXPECT_OK(ours.Scan({.after = start}, add, Soon()));
        return count;
      });
    }
  }
}

TEST_F(RewriteTest, TheTailsThatWaitedForItHaveTheLastRow) {
  support::AppendOne(journal(), support::kEvents, "", "kill");
  support::Session writer(url());
  ExpectTheRow(
      [&] { return writer.Run("select tx from halo_tails('{}') where tx = 1").rows.size(); });
}

TEST_F(RewriteTest, AnExportThatWaitedForItHasEveryRow) {
  support::AppendOne(journal(), support::kEvents, "", "kill");
  const Options target = OptionsFor(support::SharedCluster().CreateDatabase("copy").value());
  ASSERT_OK(Migrate(target));
  ExpectTheRow([&] {
    const auto copy = BeginLoad(support::Streams(), target).value();
    EXPECT_OK(DumpDatabase(support::Streams(), OptionsFor(url()), "halo_shadow_pairs", *copy));
    return copy->CountRows({"halo_journal", "", {}}).value();
  });
}

}  // namespace
}  // namespace engine::postgres::inline libhalo
