// A start from a checkpoint gives the state of a whole replay on every backend.

#include "tests/conformance/compaction.h"
#include "tests/support/hooked_journal.h"
#include "tests/support/seeded_random.h"
#include "tests/support/toy_checkpoints.h"

namespace conformance {
namespace {

TEST_P(CompactionConformance, StartFromACheckpointEqualsAWholeReplay) {
  support::SeededRandom random;
  engine::KeyValue& rows = store().engine().key_value();
  auto writer = support::ToyCheckpointWriter(journal(), rows);
  for (int round = 0; round < 20; ++round) {
    for (std::uint64_t left = 2 + random.Below(4); left > 0; --left) {
      Put("key" + std::to_string(random.Below(8)), random.Below(4) == 0 ? nullptr : "value");
    }
    if (const StreamTail tail = Tail(); random.Below(3) == 0) {
      const std::uint64_t first = Raw(tail.floor.position) + 1;
      Raise(first + random.Below(Raw(tail.position) - first));
    }
    const std::uint64_t choice = random.Below(3);
    if (choice > 0) {
      ASSERT_OK(choice == 1 ? support::ToyCheckpointWriter(journal(), rows).Run() : writer.Run());
    }
    const auto follower = support::ToyFollower(engine::CheckpointStore(rows));
    ASSERT_OK(follower->Replay(journal(), std::nullopt, Soon()));
    ASSERT_EQ(StateOf(*follower), Fold(journal()));
    ASSERT_TRUE(choice != 1 || follower->view()->Find(kThings)->has_skipped_rows);
  }
}

TEST_P(CompactionConformance, StartFromACheckpointReadsOnlyLiveAndLaterRows) {
  for (const char* key : {"a", "b", "c", "d", "a", "d", "d", "e"}) {
    Put(key, "1");
  }
  Put("e", nullptr);
  engine::KeyValue& rows = store().engine().key_value();
  ASSERT_OK(support::ToyCheckpointWriter(journal(), rows).Run());
  Put("b", "2");
  const auto follower = support::ToyFollower(engine::CheckpointStore(rows));
  std::vector<std::uint64_t> folded;
  follower->SetObserver([&folded](const Record& row) { folded.push_back(Raw(row.position)); });
  support::HookedJournal counted(journal());
  ASSERT_OK(follower->Replay(counted, std::nullopt, Soon()));
  EXPECT_THAT(folded, testing::ElementsAre(2, 3, 5, 7, 9, 10));
  EXPECT_EQ(follower->rows_to_replay(), folded.size());
  const std::string backend = store().engine().backend();
  EXPECT_EQ(counted.rows_read(), backend == "postgres" || backend == "file" ? 6U : 10U);
}

}  // namespace
}  // namespace conformance
