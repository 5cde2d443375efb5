// Checkpoints that are damaged, foreign or wrong, and the verification of the rows that they skip.

#include <gmock/gmock.h>

#include "engine/backend/timed_holder.h"
#include "engine/compaction/compactor.h"
#include "engine/memory/memory.h"
#include "engine/runtime/checkpoint_monitor.h"
#include "tests/support/hooked_journal.h"
#include "tests/support/logs.h"
#include "tests/support/poll.h"
#include "tests/support/seeded_random.h"
#include "tests/support/status_matchers.h"
#include "tests/support/toy_checkpoints.h"

namespace engine::inline libhalo {
namespace {

using support::kThings;
using support::Soon;

// A store in memory. Each letter of a text is one row's key, and its value is the whole text.
struct LetterStore {
  void Put(const std::string& keys) {
    for (const char key : keys) {
      const auto transaction = engine->journal().Begin(Soon()).value();
      support::RowBuilder builder(transaction->Read({}).value());
      rows.push_back(builder.Add(kThings, {key}, keys, newest[key]).rows().front());
      newest[key] = rows.back().position;
      ASSERT_OK(transaction->Append({rows.back()}, {}));
      ASSERT_OK(transaction->Commit(Soon()).why);
    }
  }

  std::unique_ptr<Engine> engine = memory::Open(support::Streams());
  std::map<char, Position> newest;
  std::vector<Record> rows;
};

class StreamCheckpointTest : public testing::Test, public LetterStore {
 protected:
  void SetUp() override {
    Put("abcb");
    Put("ad");
    ASSERT_OK(writer.Run());
  }

  // Starts a follower, compares it with a whole replay, and returns whether it skipped rows.
  bool StartSkipsRows() {
    const auto quick = support::ToyFollower(store);
    const auto whole = support::ToyFollower(store);
    whole->UseCheckpoints({});
    EXPECT_OK(quick->Replay(journal, std::nullopt, Soon()));
    EXPECT_OK(whole->Replay(journal, std::nullopt, Soon()));
    EXPECT_EQ(quick->cursors(), whole->cursors());
    const StreamView stream = quick->view()->streams.front();
    EXPECT_EQ(stream.image->StateDigest(), whole->view()->streams.front().image->StateDigest());
    return stream.has_skipped_rows;
  }
  absl::StatusOr<StreamCheckpoint> Stored() const {
    ASSIGN_OR_RETURN(CheckpointIndex index, store.ReadIndex());
    return store.Read(kThings, index[kThings]);
  }
  void Publish(const StreamCheckpoint& checkpoint) const {
    ASSERT_OK(store.WriteIndex({{kThings, store.WritePositions(checkpoint, {}).value()}}));
  }
  // The count and the sum of this checkpoint are right, but it lacks the key `c`.
  void PublishWithoutALiveRow() const {
    support::ExpectErrorLogs();
    StreamCheckpoint checkpoint = Stored().value();
    checkpoint.rows.front().first = Position{4};
    --checkpoint.floor.rows;
    checkpoint.floor.sum -= rows[2].checksum;
    Publish(checkpoint);
  }
  void CompactTo(std::uint64_t floor) {
    ASSERT_OK(Compactor(journal, {}).RaiseTo(kThings, Position{floor}, Soon().Remaining()));
  }
  void HideRow(std::uint64_t position) {
    support::ExpectErrorLogs();
    journal.hooks.on_rows = [position](std::vector<Record>& page) {
      std::erase_if(page, [&](const Record& row) { return Raw(row.position) == position; });
    };
  }
  void DamageRow(std::uint64_t position) {
    support::ExpectErrorLogs();
    journal.hooks.on_rows = [position](std::vector<Record>& page) {
      for (Record& row : page) {
        row.key += Raw(row.position) == position ? "!" : "";
      }
    };
  }
  absl::Status RunNewWriter() { return support::ToyCheckpointWriter(journal, kv).Run(); }
  bool HasFault(CheckpointFault kind = CheckpointFault::kDamagedRow) const {
    return store.ReadFaults(kind).value().contains(kThings);
  }
  std::unique_ptr<Runtime> StartReplica(std::uint64_t least_rows = 1) {
    RuntimeSetup setup;
    setup.options.checkpoints = {.rows = least_rows, .interval = std::chrono::milliseconds(5)};
    setup.main.push_back(std::make_unique<support::ToyProjection>());
    setup.checkpointed = {kThings};
    setup.after_replay = [](Follower& /*main*/, Follower& /*audit*/) { return absl::OkStatus(); };
    return Runtime::Start(*engine, std::move(setup)).value();
  }

  KeyValue& kv = engine->key_value();
  support::HookedJournal journal{engine->journal()};
  const CheckpointStore store{kv};
  CheckpointWriter writer = support::ToyCheckpointWriter(journal, kv);
};

TEST_F(StreamCheckpointTest, RefusesEveryChangedByteAndWritesANewOne) {
  for (const char* key : {"halo/checkpoint/1/index", "halo/checkpoint/1/3/0/0"}) {
    const std::string good = kv.Get(key, Soon())->value_or(Entry()).value;
    ASSERT_FALSE(good.empty());
    for (std::size_t i = 0; i < good.size(); ++i) {
      std::string changed = good;
      changed[i] ^= 1;
      for (const std::string& bad : {changed, good.substr(0, i)}) {
        ASSERT_OK(kv.Put(key, bad, std::nullopt, Soon()));
        EXPECT_TRUE(absl::IsDataLoss(Stored().status())) << key << " " << i;
        EXPECT_FALSE(StartSkipsRows());
      }
    }
    ASSERT_OK(RunNewWriter());
    EXPECT_TRUE(StartSkipsRows());
  }
}

TEST_F(StreamCheckpointTest, RefusesThePositionsOfAnotherWriter) {
  StreamCheckpoint checkpoint = Stored().value();
  checkpoint.rows = {{Position{1}, Position{1}}, {Position{4}, Position{6}}};
  Publish(checkpoint);
  checkpoint.rows.front() = {Position{2}, Position{2}};
  ASSERT_OK(store.WritePositions(checkpoint, {}));
  EXPECT_TRUE(absl::IsDataLoss(Stored().status()));
}

TEST_F(StreamCheckpointTest, KeepsTheOldOneUntilTheNewOneIsPublished) {
  const StreamCheckpoint next{kThings, {}, {{Position{1}, Position{1}}}};
  ASSERT_OK(store.WritePositions(next, store.ReadIndex().value()));
  EXPECT_TRUE(StartSkipsRows());
}

TEST_F(StreamCheckpointTest, RefusesOneOfAnotherBranchAndReplacesIt) {
  for (const char* keys : {"xyzxyz", "xyzxyzxyz", "yx"}) {
    LetterStore other;
    other.Put(keys);
    journal.SwitchTo(other.engine->journal(), keys);
    EXPECT_FALSE(StartSkipsRows());
    ASSERT_OK(RunNewWriter());
    EXPECT_TRUE(StartSkipsRows());
  }
}

TEST_F(StreamCheckpointTest, WriterStartsOverInAnotherHistory) {
  LetterStore other;
  other.Put("xyzxyzxyz");
  journal.SwitchTo(other.engine->journal(), "other");
  ASSERT_OK(writer.Run());
  ASSERT_OK(writer.Run());
  EXPECT_TRUE(StartSkipsRows());
}

TEST_F(StreamCheckpointTest, WriterStartsOverWhenCompactionPassesIt) {
  Put("eeef");
  CompactTo(9);
  EXPECT_FALSE(StartSkipsRows());
  ASSERT_OK(writer.Run());
  ASSERT_OK(writer.Run());
  EXPECT_TRUE(StartSkipsRows());
}

TEST_F(StreamCheckpointTest, WriterReportsOneThatLacksALiveRow) {
  Put("e");
  const CheckpointIndex older = store.ReadIndex().value();
  ASSERT_OK(writer.Run());
  ASSERT_OK(store.WriteIndex(older));
  PublishWithoutALiveRow();
  ASSERT_OK(writer.Run());
  EXPECT_TRUE(HasFault(CheckpointFault::kWrongCheckpoint));
  EXPECT_FALSE(StartSkipsRows());
}

TEST_F(StreamCheckpointTest, WriterReportsADamagedRowThatStartsSkip) {
  DamageRow(2);
  ASSERT_OK(RunNewWriter());
  EXPECT_TRUE(HasFault());
  EXPECT_THAT(support::LogLines(), testing::Contains(testing::HasSubstr("position 2: the check")));
}

TEST_F(StreamCheckpointTest, WriterReportsDamageInAStreamWithoutACheckpoint) {
  ASSERT_OK(store.WriteIndex({}));
  const auto go_on = [](Duration /*pause*/) { return true; };
  // First the stream is too short for one, and then it is of a sort that gets none.
  for (const auto& streams : {std::vector{kThings}, std::vector<StreamId>()}) {
    DamageRow(4);
    ASSERT_OK(CheckpointWriter(journal, kv, streams, 1000, go_on).Run());
    EXPECT_TRUE(HasFault());
    journal.hooks.on_rows = {};
    ASSERT_OK(CheckpointWriter(journal, kv, streams, 1000, go_on).Run());
    EXPECT_FALSE(HasFault());
  }
  EXPECT_THAT(support::LogLines(), testing::Contains(testing::HasSubstr(R"("position":4,"why")")));
  ASSERT_OK(CheckpointWriter(journal, kv, {}, 1, go_on).Run());
  EXPECT_TRUE(store.ReadIndex()->empty());
}

TEST_F(StreamCheckpointTest, TheNextWriterGoesOnInALongStreamUntilTheNextReadingIsDue) {
  Put(std::string(250, 'a'));
  const auto finds_damage = [this](std::uint64_t position) {
    DamageRow(position);
    EXPECT_OK(CheckpointWriter(journal, kv, {}, 1, [](Duration) { return true; }).Run());
    return HasFault();
  };
  ASSERT_FALSE(finds_damage(0));
  EXPECT_FALSE(finds_damage(199));
  const VerifiedPart saved = store.ReadVerifiedPart(kThings).value().value_or(VerifiedPart());
  EXPECT_TRUE(finds_damage(201));
  EXPECT_TRUE(finds_damage(199)) << "a stream with a fault is read from its start";

  const StreamCursor of_other_history = {kThings, saved.cursor.position, Digest{1}};
  for (const VerifiedPart& unfit : {VerifiedPart{saved.cursor, SystemClock().Now()},
                                    VerifiedPart{of_other_history, saved.expiry}}) {
    ASSERT_FALSE(finds_damage(0));
    ASSERT_OK(store.WriteVerifiedPart(unfit));
    EXPECT_TRUE(finds_damage(150));
  }
}

TEST_F(StreamCheckpointTest, AReplicaVerifiesAStoreWhoseStreamsAreAllShort) {
  const auto replica = StartReplica(1000);
  ASSERT_OK(store.WriteIndex({}));
  // Only a writer that has read the whole stream withdraws a report.
  ASSERT_OK(store.WriteFaults(CheckpointFault::kDamagedRow, {kThings}));
  ASSERT_OK(store.WriteFaults(CheckpointFault::kWrongCheckpoint, {support::kEvents}));
  replica->StartMaintenance({});
  EXPECT_TRUE(support::WaitFor([&] { return !HasFault() && replica->checkpoints()->faults() == 1; },
                               Soon()));
}

TEST_F(StreamCheckpointTest, AStoppedStreamNamesItsDamagedRowBelowTheFloor) {
  CompactTo(5);
  DamageRow(3);
  const auto follower = support::ToyFollower(store);
  ASSERT_OK(follower->Replay(journal, std::nullopt, Soon()));
  EXPECT_THAT(support::LogLines(),
              testing::Contains(testing::ContainsRegex(R"(stream stopped.*"position":3,)")));
}

TEST_F(StreamCheckpointTest, WriterReportsAMissingRowBelowTheFloor) {
  CompactTo(5);
  ASSERT_OK(store.WriteIndex({}));
  HideRow(3);
  ASSERT_OK(RunNewWriter());
  EXPECT_TRUE(HasFault());
}

TEST_F(StreamCheckpointTest, StopsAtAMissingLiveRowAsAWholeReplayDoes) {
  HideRow(4);
  EXPECT_FALSE(StartSkipsRows());
}

TEST_F(StreamCheckpointTest, LoadsNoneThatNobodyVerifies) {
  EXPECT_EQ(LoadCheckpoints(store, {kThings}, 6, {&kThings, 1}).size(), 1U);
  EXPECT_TRUE(LoadCheckpoints(store, {kThings}, 7, {&kThings, 1}).empty());
  EXPECT_TRUE(LoadCheckpoints(store, {}, 6, {&kThings, 1}).empty());
  ASSERT_OK(store.WriteFaults(CheckpointFault::kDamagedRow, {kThings}));
  EXPECT_FALSE(StartSkipsRows());
}

TEST_F(StreamCheckpointTest, RebuildUsesItAfterAFailoverButNotAfterDamage) {
  const auto follower = support::ToyFollower(store);
  follower->Rebuild({&kThings, 1}, absl::DataLossError("damaged"));
  ASSERT_OK(follower->Refold(journal, Soon()));
  EXPECT_FALSE(follower->view()->Find(kThings)->has_skipped_rows);
  follower->RebuildDiverged({&kThings, 1});
  ASSERT_OK(follower->Refold(journal, Soon()));
  EXPECT_TRUE(follower->view()->Find(kThings)->has_skipped_rows);
}

TEST_F(StreamCheckpointTest, AFaultReachesEveryReplica) {
  PublishWithoutALiveRow();
  std::vector<std::unique_ptr<Runtime>> replicas;
  const auto has_key = [](const std::unique_ptr<Runtime>& replica) {
    const ViewPtr view = replica->main().Last();
    const auto image = ImageIn<support::ToyImage>(*view);
    return image.ok() && (*image)->entries().contains("c");
  };
  while (replicas.size() < 2) {
    replicas.push_back(StartReplica());
    ASSERT_FALSE(has_key(replicas.back()));
  }
  for (const auto& replica : replicas) {
    replica->StartMaintenance({});
  }
  EXPECT_TRUE(support::WaitFor([&] { return std::ranges::all_of(replicas, has_key); }, Soon()));
  EXPECT_EQ(replicas.back()->checkpoints()->faults(), 1U);
}

TEST_F(StreamCheckpointTest, AReplicaKeepsItsStateWhenASkippedRowIsDamaged) {
  const auto replica = StartReplica();
  const auto image = replica->main().Last()->Find(kThings)->image;
  // The replica must not lead, or it withdraws the report. It would take over a plain holder's
  // lease, because that expires later than its own could.
  constexpr std::chrono::hours kTtl(1);
  ASSERT_OK(engine->leases().Acquire("checkpoint", TimedHolder(kTtl, "other"), kTtl, Soon()));
  ASSERT_OK(store.WriteFaults(CheckpointFault::kDamagedRow, {kThings}));
  replica->StartMaintenance({});
  EXPECT_EQ(replica->checkpoints()->faults(), 1U);
  EXPECT_EQ(replica->main().Last()->Find(kThings)->image, image);
}

TEST_F(StreamCheckpointTest, AWrongStateGoesToTheRecoveryBeforeTheReplicaServes) {
  PublishWithoutALiveRow();
  ViewPtr kept;
  const auto replica = StartReplica();
  replica->main().follower().KeepLostHistory([&kept](ViewPtr view) { kept = std::move(view); }, {});
  ASSERT_OK(writer.Run());
  replica->StartMaintenance({});
  ASSERT_NE(kept, nullptr);
  EXPECT_EQ(kept->tx, rows.back().tx);
}

TEST_F(StreamCheckpointTest, WriterWithdrawsItsReportOnlyAfterARepair) {
  HideRow(1);
  ASSERT_OK(RunNewWriter());
  EXPECT_THAT(support::LogLines(), testing::Contains(testing::HasSubstr("position 1: the row is")));
  ASSERT_OK(CheckpointWriter(journal, kv, {kThings}, 1000, [](Duration) { return true; }).Run());
  EXPECT_TRUE(HasFault());
  journal.hooks.on_rows = {};
  ASSERT_OK(RunNewWriter());
  EXPECT_TRUE(StartSkipsRows());
}

TEST_F(StreamCheckpointTest, ARunningWriterReplacesItsDamagedRows) {
  for (const std::string key : {"3/0/0", "index", "damaged", "wrong"}) {
    ASSERT_OK(kv.Put("halo/checkpoint/1/" + key, "x", std::nullopt, Soon()));
    ASSERT_FALSE(StartSkipsRows()) << key;
    for (int run = 0; run < 12; ++run) {
      ASSERT_OK(writer.Run());
    }
    ASSERT_TRUE(StartSkipsRows()) << key;
  }
}

TEST_F(StreamCheckpointTest, SplitsManyPositionsOverSeveralRows) {
  StreamCheckpoint checkpoint{kThings};
  while (checkpoint.floor.rows < 200'000) {
    checkpoint.floor.position = Position{++checkpoint.floor.rows << 32};
    checkpoint.rows.push_back({checkpoint.floor.position, checkpoint.floor.position});
  }
  Publish(checkpoint);
  EXPECT_GT(store.ReadIndex()->at(kThings).bytes, kMaxKeyValueValueBytes);
  EXPECT_TRUE(Stored().value() == checkpoint);
}

TEST(DecodePositionsTest, ReturnsOnlyAscendingRangesForRandomBytes) {
  support::SeededRandom random;
  int accepted = 0;
  for (int i = 0; i < 20'000; ++i) {
    std::string bytes(random.Below(12), '\xff');
    for (char& byte : bytes) {
      byte = random.Below(4) == 0 ? byte : static_cast<char>(random.Below(3));
    }
    const Floor floor{.position = Position{random.Below(6)}, .rows = random.Below(4)};
    if (const auto ranges = DecodePositions(bytes, floor); ranges.ok()) {
      ++accepted;
      ASSERT_EQ(ranges->back().last, floor.position);
      ASSERT_TRUE(std::ranges::is_sorted(*ranges, {}, &PositionRange::first));
      ASSERT_EQ(EncodePositions(*ranges), bytes);
    }
  }
  EXPECT_GT(accepted, 0);
}

}  // namespace
}  // namespace engine::inline libhalo
