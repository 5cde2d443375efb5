#include "api/replica/store.h"

#include <atomic>
#include <filesystem>
#include <latch>

#include "api/replica/readiness.h"
#include "engine/base/reason.h"
#include "engine/compaction/sweeper.h"
#include "engine/memory/memory.h"
#include "engine/startup/snapshot.h"
#include "engine/state/history.h"
#include "schemas/codec.h"
#include "schemas/killswitch_generated.h"
#include "tests/api/replica/hooked_engine.h"
#include "tests/support/clocks.h"
#include "tests/support/poll.h"
#include "tests/support/private_directory.h"
#include "tests/support/row_builder.h"

namespace api {
namespace {

using dispatch_test::HookedEngine;
using support::StatusIs;
using testing::HasSubstr;

// Folds nothing of the kill list after its first record.
class BrokenProjection final : public engine::Projection {
 public:
  class Image final : public engine::ProjectionImage {
   public:
    std::uint64_t StateDigest() const override { return 0; }
    absl::Status Save(const engine::StatePartSink&) const override { return absl::OkStatus(); }
  };
  engine::StreamId stream() const override { return schemas::kKillSwitchStream; }
  std::uint32_t fold_version() const override { return 1; }
  absl::Status Apply(const engine::Record& record) override {
    return engine::Raw(record.position) < 2 ? absl::OkStatus()
                                            : absl::DataLossError("cannot be folded");
  }
  std::shared_ptr<const engine::ProjectionImage> Publish() override {
    return std::make_shared<Image>();
  }
  absl::Status Load(std::string_view) override { return absl::OkStatus(); }
  void Reset() override {}
};

StoreOptions Quiet() {
  StoreOptions options;
  options.look_interval = std::chrono::hours(1);
  return options;
}

ReadinessOptions Quick() {
  ReadinessOptions options;
  options.ping_interval = std::chrono::milliseconds(1);
  return options;
}

absl::StatusOr<std::unique_ptr<Store>> OpenStore(engine::Engine& engine) {
  return Store::Open(engine, projections::MainProjections(), projections::AuditProjections(),
                     Quiet());
}

absl::StatusOr<std::unique_ptr<Store>> OpenBroken(engine::Engine& engine) {
  Projections main;
  main.push_back(std::make_unique<BrokenProjection>());
  return Store::Open(engine, std::move(main), projections::AuditProjections(), Quiet());
}

StoreOptions WithSnapshots(const std::string& dir) {
  StoreOptions options = Quiet();
  options.snapshots.dir = dir;
  options.snapshots.interval = std::chrono::milliseconds(1);
  options.snapshots.verify_interval = std::chrono::milliseconds(1);
  return options;
}

absl::StatusOr<std::unique_ptr<Store>> OpenAt(engine::Engine& engine, const StoreOptions& options) {
  return Store::Open(engine, projections::MainProjections(), projections::AuditProjections(),
                     options);
}

void AppendKills(engine::Journal& journal, int count) {
  for (int i = 0; i < count; ++i) {
    flatbuffers::FlatBufferBuilder body;
    const auto name = body.CreateString("exp" + std::to_string(i % 3));
    const auto by = body.CreateString("ops");
    support::AppendOne(
        journal, schemas::kKillSwitchStream, "",
        schemas::Encode(body, schemas::CreateKill(body, name, schemas::KillState::kKilled, by)));
  }
}

bool BecomesStatus(const Readiness& readiness, const std::string& status) {
  return support::WaitFor([&] { return readiness.Get().status == status; }, support::Soon());
}

TEST(StoreTest, TrustsNoTimeOfARefusedStore) {
  HookedEngine engine;
  ASSERT_OK_AND_ASSIGN(const auto store, OpenStore(engine));
  engine::Follower& follower = store->main().follower();
  follower.SetStoreCheck([](const engine::View&) { return absl::UnavailableError("not ours"); });
  EXPECT_THAT(store->clock().Now().status(), StatusIs(absl::StatusCode::kUnavailable));
  follower.SetStoreCheck({});
  EXPECT_OK(store->clock().Now());
}

TEST(StoreTest, KeptAnswersAreForgottenAfterTheirTime) {
  support::HandClock clock;
  const auto engine = engine::memory::Open(schemas::Streams(), clock);
  const std::string key(engine::kAnswerHashBytes, 'k');
  const auto kept = [&] {
    const auto transaction = engine->journal().Begin(support::Soon());
    EXPECT_OK(transaction);
    return !(*transaction)->Read({.answers = {key}})->answers.empty();
  };
  {
    ASSERT_OK_AND_ASSIGN(const auto transaction, engine->journal().Begin(support::Soon()));
    ASSERT_OK_AND_ASSIGN(const auto state, transaction->Read({}));
    support::RowBuilder rows(state);
    rows.Add(schemas::kKillSwitchStream, "", "row");
    const engine::Record row = rows.rows().front();
    ASSERT_OK(transaction->Append({row}, {{key, key, "answer", row.tx, row.at}}));
    ASSERT_EQ(transaction->Commit(support::Soon()).kind, engine::CommitOutcome::Kind::kCommitted);
  }
  engine::TrustedClock trusted(engine::ClockStore::Of(*engine), {}, clock);
  clock.Advance(std::chrono::days(1) - std::chrono::seconds(1));
  engine::SweepExpired(engine->key_value(), engine->journal(), trusted);
  EXPECT_TRUE(kept());
  clock.Advance(std::chrono::seconds(2));
  engine::SweepExpired(engine->key_value(), engine->journal(), trusted);
  EXPECT_FALSE(kept());
}

TEST(StoreTest, AStoppedStreamIsNamedWithItsPosition) {
  HookedEngine engine;
  support::AppendOne(engine.journal(), schemas::kKillSwitchStream, "", "first");
  support::AppendOne(engine.journal(), schemas::kKillSwitchStream, "", "second");
  support::ExpectErrorLogs();
  ASSERT_OK_AND_ASSIGN(const auto store, OpenBroken(engine));
  EXPECT_THAT(store->runtime().StreamHealth(),
              StatusIs(absl::StatusCode::kDataLoss,
                       testing::AllOf(HasSubstr("killswitch"), HasSubstr("position 2"))));
}

TEST(StoreTest, AReplayThatFailsIsTold) {
  HookedEngine engine;
  ASSERT_OK_AND_ASSIGN(const auto store, OpenStore(engine));
  EXPECT_OK(store->runtime().StreamHealth());
  EXPECT_EQ(store->main().Last()->tx, engine::Tx::kBeforeFirst);
}

TEST(StoreSnapshotTest, TheNextStartReadsTheTailAlone) {
  HookedEngine engine;
  auto& journal = static_cast<support::HookedJournal&>(engine.journal());
  ASSERT_OK_AND_ASSIGN(const auto directory, support::PrivateDirectory::Make());
  AppendKills(journal, 50);
  ASSERT_OK(OpenAt(engine, WithSnapshots(directory->path())));
  AppendKills(journal, 2);
  const std::uint64_t before = journal.rows_scanned();
  ASSERT_OK_AND_ASSIGN(const auto store, OpenAt(engine, WithSnapshots(directory->path())));
  EXPECT_EQ(journal.rows_scanned() - before, 2U);
  ASSERT_OK_AND_ASSIGN(const auto from_the_rows, OpenStore(engine));
  const auto digest_of = [](Store& of) {
    return of.main().Last()->Find(schemas::kKillSwitchStream)->image->StateDigest();
  };
  EXPECT_EQ(digest_of(*store), digest_of(*from_the_rows));
  EXPECT_THAT(support::LogLines(), testing::Contains(HasSubstr("loaded a snapshot")));
}

TEST(StoreSnapshotTest, ALaneThatGrewIsSavedWhileItServes) {
  HookedEngine engine;
  ASSERT_OK_AND_ASSIGN(const auto directory, support::PrivateDirectory::Make());
  AppendKills(engine.journal(), 5);
  StoreOptions options = WithSnapshots(directory->path());
  options.snapshots.rows = 5;
  ASSERT_OK_AND_ASSIGN(const auto store, OpenAt(engine, options));
  ASSERT_OK_AND_ASSIGN(const auto snapshots, engine::SnapshotDirectory::Open(directory->path()));
  EXPECT_TRUE(support::WaitFor([&] { return !snapshots.List("main")->empty(); }, support::Soon()));
}

TEST(StoreSnapshotTest, AQuietLaneIsSavedByAge) {
  HookedEngine engine;
  ASSERT_OK_AND_ASSIGN(const auto directory, support::PrivateDirectory::Make());
  AppendKills(engine.journal(), 1);
  ASSERT_OK_AND_ASSIGN(const auto store, OpenAt(engine, WithSnapshots(directory->path())));
  ASSERT_OK_AND_ASSIGN(const auto snapshots, engine::SnapshotDirectory::Open(directory->path()));
  EXPECT_TRUE(support::WaitFor([&] { return !snapshots.List("main")->empty(); }, support::Soon()));
  EXPECT_THAT(*snapshots.List("audit"), testing::IsEmpty()) << "This lane has not changed.";
}

TEST(StoreSnapshotTest, AHistoryThatIsLostWhileServingKeepsItsSnapshot) {
  support::ExpectErrorLogs();
  const auto lost = engine::memory::Open(schemas::Streams());
  const auto restored = engine::memory::Open(schemas::Streams());
  AppendKills(lost->journal(), 5);
  AppendKills(restored->journal(), 2);
  support::HookedJournal journal(lost->journal());
  ASSERT_OK_AND_ASSIGN(const auto directory, support::PrivateDirectory::Make());
  ASSERT_OK_AND_ASSIGN(const auto files, engine::SnapshotDirectory::Open(directory->path()));
  engine::Follower follower(projections::MainProjections());
  auto snapshots = engine::Snapshots::Open({.dir = directory->path()});
  ASSERT_OK(snapshots->Restore("main", follower, journal));
  ASSERT_OK(follower.Replay(journal, std::nullopt, support::Soon()));
  ASSERT_OK(files.Save("main", *follower.view()));

  journal.SwitchTo(restored->journal(), "restored");
  ASSERT_OK(engine::ConfirmHistory(journal, follower, support::Soon()));
  ASSERT_OK(follower.Refold(journal, support::Soon()));
  ASSERT_OK(engine::ConfirmHistory(journal, follower, support::Soon()));
  ASSERT_TRUE(follower.Deliver(journal.ReadAfter(follower.cursors(), support::Soon()).value()));
  snapshots->Start(journal);
  snapshots.reset();

  std::vector<std::string> names;
  for (const auto& file : std::filesystem::directory_iterator(directory->path())) {
    names.push_back(file.path().filename());
  }
  EXPECT_THAT(names, testing::Contains(HasSubstr("lost-snapshot-main-0000000000000005-")));
  EXPECT_THAT(*files.List("main"), testing::ElementsAre(engine::Tx{2}));
}

TEST(StoreSnapshotTest, KeepsTheStateIfTheVerifierMeetsARestoreFirst) {
  support::ExpectErrorLogs();
  HookedEngine lost;
  const auto restored = engine::memory::Open(schemas::Streams());
  ASSERT_OK_AND_ASSIGN(const auto directory, support::PrivateDirectory::Make());
  AppendKills(lost.journal(), 5);
  ASSERT_OK(OpenAt(lost, WithSnapshots(directory->path())));
  support::HookedJournal journal(lost.journal());
  engine::Follower follower(projections::MainProjections());
  std::atomic<engine::Tx> kept = engine::Tx::kBeforeFirst;
  follower.KeepLostHistory([&kept](const engine::ViewPtr& view) { kept = view->tx; }, {});
  const auto snapshots = engine::Snapshots::Open({.dir = directory->path()});
  ASSERT_OK(snapshots->Restore("main", follower, journal));
  journal.SwitchTo(restored->journal(), "restored");
  snapshots->Start(journal);
  ASSERT_TRUE(support::WaitFor([&] { return !follower.view()->Whole().ok(); }, support::Soon()));
  EXPECT_EQ(kept.load(), engine::Tx{5});
}

TEST(StoreSnapshotTest, KeepsTheStateIfTheVerifierReadBetweenTwoRestores) {
  HookedEngine store;
  ASSERT_OK_AND_ASSIGN(const auto directory, support::PrivateDirectory::Make());
  AppendKills(store.journal(), 5);
  ASSERT_OK(OpenAt(store, WithSnapshots(directory->path())));
  support::HookedJournal journal(store.journal());
  engine::Follower follower(projections::MainProjections());
  std::atomic<engine::Tx> kept = engine::Tx::kBeforeFirst;
  follower.KeepLostHistory([&kept](const engine::ViewPtr& view) { kept = view->tx; }, {});
  const auto snapshots = engine::Snapshots::Open({.dir = directory->path()});
  ASSERT_OK(snapshots->Restore("main", follower, journal));
  follower.CountHistoryChange();
  journal.hooks.on_rows = [](std::vector<engine::Record>& rows) {
    if (rows.size() > 1) {
      rows.clear();
    }
  };
  snapshots->Start(journal);
  ASSERT_TRUE(support::WaitFor([&] { return !follower.view()->Whole().ok(); }, support::Soon()));
  EXPECT_EQ(kept.load(), engine::Tx{5});
}

TEST(StoreSnapshotTest, FailsWhenTheStoreIsReplacedBeforeTheReplay) {
  support::ExpectErrorLogs();
  const auto restored = engine::memory::Open(schemas::Streams());
  HookedEngine engine;
  auto& journal = static_cast<support::HookedJournal&>(engine.journal());
  ASSERT_OK_AND_ASSIGN(const auto directory, support::PrivateDirectory::Make());
  AppendKills(journal, 5);
  ASSERT_OK(OpenAt(engine, WithSnapshots(directory->path())));
  journal.hooks.before_scan = [&] {
    journal.SwitchTo(restored->journal(), "restored");
    return absl::OkStatus();
  };
  ASSERT_THAT(OpenAt(engine, WithSnapshots(directory->path())).status(),
              StatusIs(absl::StatusCode::kUnavailable, HasSubstr("changed during the start")));
  journal.hooks.before_scan = {};
  ASSERT_OK_AND_ASSIGN(const auto store, OpenAt(engine, WithSnapshots(directory->path())));
  EXPECT_GT(store->runtime().history_changes(), 0U);
}

TEST(StoreSnapshotTest, DamageBehindASnapshotIsFoundAfterTheStart) {
  HookedEngine engine;
  auto& journal = static_cast<support::HookedJournal&>(engine.journal());
  ASSERT_OK_AND_ASSIGN(const auto directory, support::PrivateDirectory::Make());
  AppendKills(journal, 9);
  ASSERT_OK(OpenAt(engine, WithSnapshots(directory->path())));
  journal.hooks.on_rows = [](std::vector<engine::Record>& rows) {
    if (rows.size() > 4) {
      rows[3].payload = engine::Payload("damaged");
    }
  };
  support::ExpectErrorLogs();
  ASSERT_OK_AND_ASSIGN(const auto store, OpenAt(engine, WithSnapshots(directory->path())));
  EXPECT_TRUE(support::WaitFor([&] { return absl::IsDataLoss(store->runtime().StreamHealth()); },
                               support::Soon()));
  EXPECT_THAT(store->runtime().StreamHealth(),
              StatusIs(absl::StatusCode::kDataLoss,
                       testing::AllOf(HasSubstr("killswitch"), HasSubstr("position 4"))));
}

TEST(StoreSnapshotTest, WithoutAPlaceForThemItGoesOn) {
  HookedEngine engine;
  EXPECT_OK(OpenAt(engine, WithSnapshots("/proc/no-such-place/snapshots")));
  EXPECT_THAT(support::LogLines(), testing::Contains(HasSubstr("snapshots are disabled")));
}

TEST(LaneTest, AgeCountsFromTheLastGoodFlight) {
  HookedEngine engine;
  ASSERT_OK_AND_ASSIGN(const auto store, OpenStore(engine));
  const auto fly = [&] {
    std::latch landed(1);
    store->main().coalescer().Join(
        [&](const absl::StatusOr<engine::ViewPtr>&) { landed.count_down(); });
    landed.wait();
  };
  // Older than a moment, without waiting for a certain time.
  const engine::Duration before = store->main().coalescer().Age();
  ASSERT_TRUE(
      support::WaitFor([&] { return store->main().coalescer().Age() > before; }, support::Soon()));
  const engine::Duration old = store->main().coalescer().Age();
  const engine::Duration start = engine::SystemClock().SinceBoot();
  fly();
  const engine::Duration passed = engine::SystemClock().SinceBoot() - start;
  EXPECT_LT(store->main().coalescer().Age(), old + passed);
}

TEST(ReadinessTest, FromStartToEnd) {
  HookedEngine engine;
  ASSERT_OK_AND_ASSIGN(const auto store, OpenStore(engine));
  Readiness readiness(*store, Quick());
  EXPECT_EQ(readiness.Get().status, "not_ready");
  readiness.SetServing();
  EXPECT_TRUE(BecomesStatus(readiness, "ok"));
  readiness.SetDraining();
  EXPECT_EQ(readiness.Get().status, "shutting_down");
}

TEST(ReadinessTest, ALostStoreIsNotReadyUntilItComesBack) {
  HookedEngine engine;
  ASSERT_OK_AND_ASSIGN(const auto store, OpenStore(engine));
  Readiness readiness(*store, Quick());
  readiness.SetServing();
  ASSERT_TRUE(BecomesStatus(readiness, "ok"));
  engine.SetReady([] { return absl::UnavailableError("password of the database"); });
  ASSERT_TRUE(BecomesStatus(readiness, "not_ready"));
  EXPECT_EQ(readiness.Get().reason, "the store cannot be reached");
  engine.SetReady({});
  EXPECT_TRUE(BecomesStatus(readiness, "ok"));
}

TEST(ReadinessTest, SaysWhatAilsTheStoreAndNothingInItsWords) {
  HookedEngine engine;
  ASSERT_OK_AND_ASSIGN(const auto store, OpenStore(engine));
  Readiness readiness(*store, Quick());
  readiness.SetServing();
  ASSERT_TRUE(BecomesStatus(readiness, "ok"));
  engine.SetReady([] {
    return engine::WithReason(engine::Reason::kLockBusy, absl::UnavailableError("SQLSTATE 55P03"));
  });
  ASSERT_TRUE(BecomesStatus(readiness, "not_ready"));
  EXPECT_EQ(readiness.Get().reason, engine::Sentence(engine::Reason::kLockBusy));
}

TEST(ReadinessTest, SaysWhyNoWriteIsAcknowledged) {
  HookedEngine engine;
  engine.SetBeforeBeat([] {
    return engine::WithReason(engine::Reason::kDiskFull, absl::ResourceExhaustedError("53100"));
  });
  ASSERT_OK_AND_ASSIGN(const auto store, OpenStore(engine));
  Readiness readiness(*store, Quick());
  readiness.WaitForFirstProbe();
  readiness.SetServing();
  EXPECT_EQ(readiness.Get().reason, "the store acknowledges no writes: the store's disk is full");
}

TEST(ReadinessTest, AfterTheFirstProbeItKnows) {
  HookedEngine engine;
  ASSERT_OK_AND_ASSIGN(const auto store, OpenStore(engine));
  Readiness readiness(*store, Quick());
  readiness.WaitForFirstProbe();
  readiness.SetServing();
  EXPECT_TRUE(readiness.Get().ready());
}

TEST(ReadinessTest, AProberThatIsStuckCountsForNothing) {
  HookedEngine engine;
  ASSERT_OK_AND_ASSIGN(const auto store, OpenStore(engine));
  const dispatch_test::Gate gate;
  engine.SetReady(gate.Hook());
  ReadinessOptions options = Quick();
  options.max_age = std::chrono::milliseconds(1);
  Readiness readiness(*store, options);
  readiness.SetServing();
  EXPECT_EQ(readiness.Get().reason, "the store has not answered in time");
  gate.Open();
}

TEST(ReadinessTest, AStoreThatTakesNoWritesIsNotReady) {
  HookedEngine engine;
  engine.SetBeforeBeat([] { return absl::UnavailableError("read-only"); });
  ASSERT_OK_AND_ASSIGN(const auto store, OpenStore(engine));
  Readiness readiness(*store, Quick());
  readiness.WaitForFirstProbe();
  readiness.SetServing();
  EXPECT_EQ(readiness.Get().reason, "the store acknowledges no writes");
  engine.SetBeforeBeat({});
  EXPECT_TRUE(BecomesStatus(readiness, "ok"));
}

TEST(ReadinessTest, AStreamThatIsRebuiltIsNotReadyUntilItIsWhole) {
  HookedEngine engine;
  ASSERT_OK_AND_ASSIGN(const auto store, OpenStore(engine));
  Readiness readiness(*store, Quick());
  readiness.WaitForFirstProbe();
  readiness.SetServing();
  ASSERT_TRUE(readiness.Get().ready());
  const engine::StreamId streams[] = {schemas::kKillSwitchStream};
  store->main().follower().Rebuild(streams, absl::UnavailableError("test"));
  if (const Readiness::State state = readiness.Get(); !state.ready()) {
    EXPECT_THAT(state.reason, HasSubstr("stream killswitch is being rebuilt"));
  }
  EXPECT_TRUE(BecomesStatus(readiness, "ok"));
}

TEST(ReadinessTest, AStoppedStreamIsNotReady) {
  HookedEngine engine;
  support::AppendOne(engine.journal(), schemas::kKillSwitchStream, "", "first");
  support::AppendOne(engine.journal(), schemas::kKillSwitchStream, "", "second");
  support::ExpectErrorLogs();
  ASSERT_OK_AND_ASSIGN(const auto store, OpenBroken(engine));
  Readiness readiness(*store, Quick());
  readiness.SetServing();
  ASSERT_TRUE(support::WaitFor(
      [&] { return readiness.Get().reason.find("killswitch") != std::string::npos; },
      support::Soon()));
  EXPECT_EQ(readiness.Get().status, "not_ready");
}

TEST(LaneTest, WakeUpsDuringACatchUpShareOneMore) {
  const auto store = engine::memory::Open(schemas::Streams());
  support::HookedJournal journal(store->journal());
  Lane lane(journal, std::make_unique<engine::Follower>(projections::MainProjections()),
            {.max_waiters = 1});
  journal.hooks.after_read = [&lane, wakes = 100]() mutable {
    for (; wakes > 0; --wakes) {
      lane.Wake();
    }
    return absl::OkStatus();
  };
  lane.Wake();
  EXPECT_TRUE(support::WaitFor([&] { return lane.coalescer().counters().flights == 2; },
                               engine::Deadline::After(std::chrono::seconds(20))));
  EXPECT_EQ(lane.coalescer().counters().readers, 2U);
}

}  // namespace
}  // namespace api
