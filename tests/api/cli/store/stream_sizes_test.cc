#include <gmock/gmock.h>

#include "api/cli/doctor/checks.h"
#include "engine/compaction/compactor.h"
#include "engine/memory/memory.h"
#include "tests/support/clocks.h"
#include "tests/support/hooked_journal.h"
#include "tests/support/row_builder.h"
#include "tests/support/status_matchers.h"

namespace api::cli::doctor {
namespace {

class StreamSizesTest : public testing::Test {
 protected:
  // Replaces one record of 1,000 bytes once a minute.
  void WriteFor(std::chrono::minutes length) {
    for (std::uint64_t i = 0; std::cmp_less(i, length.count()); ++i) {
      clock.Advance(std::chrono::minutes(1));
      const auto transaction = journal.Begin(support::Soon()).value();
      support::RowBuilder rows(transaction->Read({}).value());
      rows.Add(support::kThings, "k", std::string(999, 'x'), engine::Position{i});
      ASSERT_OK(transaction->Append(rows.rows(), {}));
      ASSERT_OK(transaction->Commit(support::Soon()).why);
    }
  }
  std::string Lines() {
    Findings findings;
    EXPECT_OK(ReportStreamSizes(journal, clock.Now(), findings));
    std::string lines;
    for (const Finding& finding : findings.all) {
      lines += finding.what + "\n";
    }
    return lines;
  }

  support::WallClock clock{engine::SystemClock().Now()};
  const std::unique_ptr<engine::Engine> store = engine::memory::Open(support::Streams(), clock);
  support::HookedJournal journal{store->journal()};
};

TEST_F(StreamSizesTest, ShowsTheLargestFirstAndReadsOnlyASample) {
  EXPECT_EQ(Lines(), "");
  support::AppendOne(journal, support::kEvents, "", "event");
  WriteFor(std::chrono::hours(50));
  EXPECT_EQ(Lines(),
            "things has about 3 MB in 3000 records, and gets 1.44 MB a day\n"
            "events has about 5 bytes in 1 record, and gets 0 bytes a day\n");
  EXPECT_LT(journal.rows_read(), 400U);
}

TEST_F(StreamSizesTest, ExtrapolatesADayFromWhatCompactionHasLeft) {
  WriteFor(std::chrono::hours(3));
  EXPECT_EQ(Lines(), "things has about 180 kB in 180 records, and gets 180 kB a day\n");
  engine::Compactor compactor(journal, {{{support::kThings, std::chrono::hours(1)}}});
  ASSERT_OK(compactor.Run([] { return true; }, std::chrono::minutes(1)));
  EXPECT_EQ(Lines(), "things has about 61 kB in 61 records, and gets 1.44 MB a day\n");
}

}  // namespace
}  // namespace api::cli::doctor
