// When a start or a rebuild goes on from the folder, and when it replays.

#include "engine/importer.h"
#include "engine/tables/table_image.h"
#include "tests/engine/tables/disk/fixture.h"
#include "tests/support/another_build.h"

namespace engine::inline libhalo {
namespace {

class ResumingTest : public OnDiskTest {
 protected:
  // Returns how many records of the table a start has folded.
  int Restart(const Tickets& declared) {
    EXPECT_OK(Open(declared));
    const int folds = *declared.folds;
    ExpectAnswersOfMemory(declared);
    return folds;
  }

  bool WaitForCount(std::size_t keys) const {
    const auto count = [&](const Reader& state) { return state.CountPrefix(tickets.table, ""); };
    return support::WaitFor([&] { return store->Query(count).value_or(SIZE_MAX) == keys; },
                            support::Soon());
  }
};

TEST_F(ResumingTest, AStartFoldsOnlyTheRecordsSinceTheLastStop) {
  setup.layer_records = 50'000;
  ASSERT_OK(Open(tickets));
  ASSERT_OK(Fill(*store, tickets, 100));
  EXPECT_EQ(Restart(tickets), 0);
  store.reset();
  ASSERT_OK(Fill(*OpenInMemory(tickets), tickets, 20, 90));
  EXPECT_EQ(Restart(tickets), 20);
}

TEST_F(ResumingTest, AFirstReplayFindsTheRowsAndLabelsOfItsEarlierFlushes) {
  setup.memory = std::size_t{1} << 20;
  {
    const Tickets careless({.ignores_labels = true});
    const std::unique_ptr<Store> writer = OpenInMemory(careless);
    ASSERT_OK(Fill(*writer, careless, 1000));
    ASSERT_OK(Commit(*writer, {careless.Append(KeyOfNumber(0), 5),
                               careless.Append("late", 1, "label of " + KeyOfNumber(1))}));
  }
  EXPECT_EQ(Restart(tickets), 1002);
  EXPECT_GT(Metric("halo_disk_flushes_total"), 2);
  const std::vector<Clash> clashes = store->Health().clashes;
  ASSERT_EQ(clashes.size(), 1U);
  EXPECT_THAT(clashes.front().rows, ElementsAre(KeyOfNumber(1), "late"));
}

TEST_F(ResumingTest, ARemovedDerivedRowStaysRemovedAndBeginsAgain) {
  setup.layer_records = 50'000;
  ASSERT_OK(Open(tickets));
  for (const int events : {1, 2, 1, 1}) {
    ASSERT_OK(Commit(*store, Changes(events, tickets.Append("a", 15))));
    ExpectAnswersOfMemory(tickets);
    EXPECT_EQ(Restart(tickets), 0);
  }
}

TEST_F(ResumingTest, AnImportFoldsItsTablesInATemporaryFolder) {
  setup.memory = std::size_t{1} << 20;
  {
    ASSERT_OK_AND_ASSIGN(const auto importer,
                         Importer::Open(url, tickets.All(), OptionsOf(tickets)));
    for (int i = 0; i < 500; ++i) {
      ASSERT_OK(importer->Add({tickets.Append(KeyOfNumber(i), 1, KeyOfNumber(i))}, Timestamp{i}));
    }
    EXPECT_THAT(importer->Add({tickets.Append("late", 1, KeyOfNumber(0))}, Timestamp{500}),
                StatusIs(StatusCode::kAlreadyExists));
    EXPECT_FALSE(std::filesystem::is_empty(cache));
  }
  EXPECT_TRUE(std::filesystem::is_empty(cache));
}

TEST_F(ResumingTest, TheFunctionOfAnImportReadsRowsThatLieOnDisk) {
  setup.memory = std::size_t{1} << 20;
  ASSERT_OK_AND_ASSIGN(const auto importer, Importer::Open(url, tickets.All(), OptionsOf(tickets)));
  for (int i = 0; i < 500; ++i) {
    const auto add = [&](const Reader& state) {
      EXPECT_EQ(state.KeyOf(tickets.by_label, KeyOfNumber(i / 2)),
                i == 0 ? "" : KeyOfNumber(i / 2));
      return Changes{tickets.Append(KeyOfNumber(i), 1, KeyOfNumber(i))};
    };
    ASSERT_OK(importer->Add(add, Timestamp{i}));
  }
  EXPECT_OK(importer->Commit());
}

TEST_F(ResumingTest, AnotherBuildResumesOnlyIfAllTablesHaveEqualVersions) {
  ASSERT_OK(Fill(*OpenInMemory(tickets), tickets, 400));
  const auto folds_of_next = [&](const TicketRules& first, const TicketRules& next) {
    store.reset();
    std::filesystem::remove_all(cache);
    Restart(Tickets(first));
    store.reset();
    const support::AnotherBuild another;
    return Restart(Tickets(next));
  };
  const TicketRules versioned{.version = 1, .index_version = 1};
  EXPECT_EQ(folds_of_next(versioned, versioned), 300) << "that is only the sample";
  EXPECT_EQ(folds_of_next({}, {}), 400);
  EXPECT_EQ(folds_of_next(versioned, {.version = 2, .index_version = 1}), 400);
  EXPECT_EQ(folds_of_next({.version = 1}, {.version = 1, .digit_prefix = "d"}), 300);
  EXPECT_EQ(folds_of_next(versioned, {.version = 1, .index_version = 2, .digit_prefix = "d"}), 300);
  EXPECT_GT(folds_of_next(versioned, {.version = 1, .index_version = 1, .digit_prefix = "d"}), 400)
      << "the sample shows that an index has changed without its version";
}

TEST_F(ResumingTest, ARestoreReplaysOnlyIfAFlushHasALostRecord) {
  setup.layer_records = 50'000;
  ASSERT_OK(Open(tickets));
  ASSERT_OK(Fill(*store, tickets, 200));
  const std::uint64_t flushed = LastTx();
  ASSERT_OK(Open(tickets));
  ASSERT_OK(Fill(*store, tickets, 100, 200));

  *tickets.folds = 0;
  RestoreTo(flushed + 1);
  ASSERT_TRUE(WaitForCount(250));
  EXPECT_EQ(*tickets.folds, 50);
  ExpectAnswersOfMemory(tickets);

  RestoreTo(flushed - 1);
  ASSERT_TRUE(WaitForCount(150));
  ExpectAnswersOfMemory(tickets);
}

TEST_F(ResumingTest, AStartUsesNoFolderOfALostHistory) {
  ASSERT_OK(Open(tickets));
  ASSERT_OK(Fill(*store, tickets, 100));
  store.reset();
  RestoreTo(LastTx() - 1);
  // The journal is as long as before.
  ASSERT_OK(Fill(*OpenInMemory(tickets), tickets, 50, 500));
  EXPECT_EQ(Restart(tickets), 100);
}

TEST_F(ResumingTest, ARestoreDoesNotWaitForABlockedOutboxOrReader) {
  ASSERT_OK(Open(tickets));
  ASSERT_OK(Fill(*store, tickets, 200));
  std::atomic<bool> is_blocked = true;
  std::atomic<int> waiting = 0;
  const auto block = [&] {
    ++waiting;
    support::WaitFor([&] { return !is_blocked; }, support::Soon());
    return absl::OkStatus();
  };
  ASSERT_OK_AND_ASSIGN(
      const auto job, store->RunOutbox("out", tickets.table,
                                       [&](const std::vector<Record>&, Term&) { return block(); }));
  Thread reader("reader", [&] {
    const auto read = [&](const Reader& state) {
      state.Scan(tickets.table, {},
                 [&](std::string_view, const Ticket&) { return !is_blocked || block().ok(); });
    };
    EXPECT_THAT(store->Read(read), StatusIs(StatusCode::kUnavailable));
  });
  ASSERT_TRUE(support::WaitFor([&] { return waiting == 2; }, support::Soon()));
  const auto rebuilds = [&] {
    return TableImage::In(*RuntimeOf(*store).main().Last(), tickets.table).rebuilds;
  };
  const std::uint64_t before = rebuilds();
  RestoreTo(LastTx() - 3);
  EXPECT_TRUE(WaitForCount(50));
  EXPECT_GT(rebuilds(), before);
  is_blocked = false;
  reader.Join();
  EXPECT_EQ(Metric("halo_disk_faults_total"), 0);
}

TEST_F(ResumingTest, ADamagedSnapshotLeavesTheFolderInUse) {
  ASSERT_OK(Open(tickets));
  ASSERT_OK(Fill(*store, tickets, 100));
  store.reset();
  int damaged = 0;
  for (const auto& entry : std::filesystem::directory_iterator(cache)) {
    if (entry.path().filename().string().starts_with("snapshot-main")) {
      std::filesystem::resize_file(entry, entry.file_size() - 1);
      ++damaged;
    }
  }
  ASSERT_GT(damaged, 0);
  EXPECT_EQ(Restart(tickets), 0);
}

TEST_F(ResumingTest, ATableMovesBetweenMemoryAndDisk) {
  ASSERT_OK(Open(tickets));
  ASSERT_OK(Fill(*store, tickets, 100));
  store.reset();
  ASSERT_OK_AND_ASSIGN(store, Store::Open(url, tickets.All(), {.snapshot_dir = cache}));
  ExpectAnswersOfMemory(tickets);
  EXPECT_EQ(Restart(tickets), 0) << "the folder has stayed for a rollback";
}

TEST_F(ResumingTest, AFolderWithAStoppedKeyIsFlushedButNotReused) {
  support::ExpectErrorLogs();
  setup.stops_only_bad_keys = true;
  const TicketRules rules{.version = 1, .index_version = 1};
  const Tickets mended(rules);
  const Tickets strict({.is_strict = true, .version = 1, .index_version = 1});
  ASSERT_OK(Commit(*OpenInMemory(mended), {mended.Append("bad", 13)}));
  ASSERT_OK(Open(strict));
  for (int i = 0; i < 200; ++i) {
    ASSERT_OK(Commit(*store, {strict.Append(KeyOfNumber(i), 1)}));
  }
  EXPECT_LT(Alive::now, 50);
  EXPECT_THAT(store->Read(strict.table, "bad"),
              StatusIs(StatusCode::kDataLoss, HasSubstr("thirteen")));
  EXPECT_EQ(Restart(mended), 201);

  store.reset();
  std::filesystem::remove_all(cache);
  ASSERT_OK(Open(strict));
  EXPECT_EQ(Restart(Tickets({.version = 1, .index_version = 2})), 201) << "nor is it copied";
}

// Unlike a stopped key, it leaves no mark in the rows.
TEST_F(ResumingTest, AFolderWithAStoppedDerivedTableIsNotCopied) {
  support::ExpectErrorLogs();
  ASSERT_OK(Commit(*OpenInMemory(tickets), {tickets.Append("a", 1), tickets.Append("b", 13)}));
  ASSERT_OK(Open(Tickets({.version = 1, .index_version = 1, .largest_amount = 5})));
  EXPECT_EQ(Restart(Tickets({.version = 1, .index_version = 2})), 2);
}

TEST_F(ResumingTest, DamageBeforeTheFoldersPlaceIsFoundAndStopsTheStream) {
  support::ExpectErrorLogs();
  ASSERT_OK(Open(tickets));
  ASSERT_OK(Fill(*store, tickets, 100));
  store.reset();
  ASSERT_OK(support::Sql(url,
                         "set session_replication_role = replica; update halo_journal "
                         "set record = '9 x' where stream_id = 1 and position = 5"));
  ASSERT_TRUE(std::filesystem::remove(cache + "/halo-verified-main"));
  ASSERT_OK(Open(tickets));
  EXPECT_TRUE(support::WaitFor([&] { return absl::IsDataLoss(store->Health().ready); },
                               Deadline::After(std::chrono::seconds(20))));
}

TEST_F(RocksDbTest, APurgeSparesTheFolderAndOnlyItsOwnerCanEnterIt) {
  ASSERT_OK(Open(tickets));
  ASSERT_OK(Fill(*store, tickets, 100));
  ASSERT_OK(Commit(*store, {tickets.secrets.Put("person", "0 the secret")}));
  ASSERT_OK(Open(tickets));
  ASSERT_OK(Commit(*store, {tickets.secrets.Remove("person")}));
  ASSERT_OK(store->Purge(tickets.secrets));
  ASSERT_OK(Open(tickets));
  EXPECT_EQ(*tickets.folds, 0);
  for (const auto& entry : std::filesystem::recursive_directory_iterator(cache)) {
    if (entry.is_directory()) {
      EXPECT_EQ(entry.status().permissions(), std::filesystem::perms::owner_all);
    } else {
      std::ifstream file(entry.path());
      EXPECT_THAT(std::string(std::istreambuf_iterator<char>(file), {}),
                  testing::Not(HasSubstr("the secret")));
    }
  }
}

}  // namespace

}  // namespace engine::inline libhalo
