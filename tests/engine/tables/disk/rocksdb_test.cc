// RocksDB's real files are damaged, removed and left without room, and its process is killed.

#include <csignal>

#include "tests/engine/tables/disk/fixture.h"
#include "tests/support/forked_worker.h"
#include "tests/support/process.h"
#include "tests/support/seeded_random.h"

namespace engine::inline libhalo {
namespace {

namespace fs = std::filesystem;

TEST_F(RocksDbTest, AScanReportsWhereItHasPassedManyRemovedKeys) {
  const auto files = OnDisk({tickets.table})->open(directory->path()).value();
  DiskBatch all;
  DiskBatch removals;
  for (int i = 0; i < 100; ++i) {
    all.push_back({DiskChange::Kind::kPut, KeyOfNumber(i)});
    if (i >= 2 && i < 99) {
      removals.push_back({DiskChange::Kind::kRemove, KeyOfNumber(i)});
    }
  }
  ASSERT_OK(files->Write(all));
  ASSERT_OK(files->Write(removals));
  for (const bool descending : {false, true}) {
    std::vector<std::size_t> gaps;
    ASSERT_OK(files->Snapshot()->Scan({"k", "l"}, {.descending = descending, .long_gaps = &gaps},
                                      [](std::string_view, std::string_view) { return true; }));
    EXPECT_THAT(gaps, testing::ElementsAre(descending ? 1 : 2));
  }
}

TEST_F(RocksDbTest, NoDamagedFileGivesAWrongAnswer) {
  support::ExpectErrorLogs();
  support::SeededRandom random;
  ASSERT_OK(Open(tickets));
  ASSERT_OK(Fill(*store, tickets, 300));
  for (int round = 0; round < 12 && !HasFailure(); ++round) {
    store.reset();
    std::vector<fs::path> files;
    for (const auto& entry : fs::directory_iterator(Folders().at(0))) {
      // Each second round takes a file with rows, because the others are more.
      if (entry.file_size() > 0 && (round % 2 == 0 || entry.path().extension() == ".sst")) {
        files.push_back(entry);
      }
    }
    const fs::path file = files.at(random.Below(files.size()));
    const auto offset = static_cast<std::streamoff>(random.Below(fs::file_size(file)));
    SCOPED_TRACE(file.string() + " at " + std::to_string(offset));
    if (round % 3 == 0) {
      fs::remove(file);
    } else if (round % 3 == 1) {
      std::fstream(file).seekp(offset) << "damage";
    } else {
      fs::resize_file(file, offset);
    }
    ASSERT_OK(Open(tickets));
    ASSERT_OK(Commit(*store, {tickets.Append(KeyOfNumber(round), 1)}));
    ExpectAnswersOfMemory(tickets);
  }
}

TEST_F(RocksDbTest, AProgramThatEndsAfterDamageFindsItMendedInItsNextRun) {
  support::ExpectErrorLogs();
  setup.layer_records = 50'000;
  ASSERT_OK(Open(tickets));
  ASSERT_OK(Fill(*store, tickets, 1000));
  store.reset();
  for (const auto& file : fs::directory_iterator(Folders().at(0))) {
    if (file.path().extension() == ".sst") {
      std::fstream(file.path()).seekp(static_cast<std::streamoff>(file.file_size() / 3))
          << "damage";
    }
  }
  ASSERT_OK(Open(tickets));
  TextOfAll(*store, tickets).IgnoreError();
  ASSERT_EQ(Metric("halo_disk_faults_total"), 1);
  ASSERT_OK(Open(tickets));
  EXPECT_OK(TextOfAll(*store, tickets));
}

TEST_F(RocksDbTest, AFolderThatVanishesIsMadeAgain) {
  support::ExpectErrorLogs();
  ASSERT_OK(Open(tickets));
  ASSERT_OK(Fill(*store, tickets, 200));
  ASSERT_OK(Flush(tickets));
  std::error_code raced;
  do {
    fs::remove_all(cache, raced);
  } while (raced);
  ASSERT_OK(Fill(*store, tickets, 200, 200));
  ExpectAnswersOfMemory(tickets);
  EXPECT_TRUE(fs::exists(Folders().at(0) + "/CURRENT"));
}

TEST_F(RocksDbTest, AFullFileSystemLosesNoWrite) {
  support::ExpectErrorLogs();
  const std::string mount = "mount -t tmpfs -o size=2m none . && echo mounted && exec sleep 1000";
  ASSERT_OK_AND_ASSIGN(
      const auto mounter,
      support::Process::Start({.argv = {"unshare", "--map-root-user", "--mount", "sh", "-c", mount},
                               .working_directory = directory->path()}));
  if (const auto line = mounter->WaitForLine("mounted", support::Soon()); !line.ok()) {
    GTEST_SKIP() << "this machine lets a test mount no file system: " << line.status();
  }
  const std::string small = "/proc/" + std::to_string(mounter->pid()) + "/root" + directory->path();
  cache = small + "/cache";
  const auto leave_free = [&](std::size_t bytes) {
    std::ofstream(small + "/filler") << std::string(std::size_t{2} << 20, 'x');
    fs::resize_file(small + "/filler", fs::file_size(small + "/filler") - bytes);
  };
  const std::unique_ptr<Store> other = OpenInMemory(tickets);
  int keys = 0;
  ASSERT_OK(Open(tickets));
  store.reset();
  leave_free(0);
  EXPECT_THAT(Open(tickets), StatusIs(StatusCode::kUnavailable, HasSubstr("No space left")));
  // A flush needs about 10 kB, and a compaction needs more as the table grows.
  for (const std::size_t free_bytes : {4096, 40'000, 120'000}) {
    fs::remove(small + "/filler");
    ASSERT_OK(store == nullptr ? Open(tickets) : Flush(tickets));
    leave_free(free_bytes);
    while (store->Read([](const Reader&) {}, Freshness::kLatest, std::chrono::seconds(1)).ok()) {
      ASSERT_OK(Fill(*other, tickets, 50, std::exchange(keys, keys + 50)));
    }
    fs::remove(small + "/filler");
    ExpectAnswersOfMemory(tickets);
  }
  store.reset();
}

TEST_F(RocksDbTest, AWorkerThatIsForkedAfterAStoreWasClosedFlushesAndCompacts) {
  if (!support::kCanForkWorkers) {
    GTEST_SKIP() << "the thread sanitizer cannot follow a forked worker";
  }
  const auto use_and_close = [this] {
    ASSERT_OK(Open(tickets));
    for (int i = 0; i < 10; ++i) {
      ASSERT_OK(Flush(tickets));
    }
    const auto is_merged = [this] {
      const auto has_rows = [](const fs::path& file) { return file.extension() == ".sst"; };
      return std::ranges::count_if(fs::directory_iterator(Folders().at(0)), has_rows) < 16;
    };
    EXPECT_TRUE(support::WaitFor(is_merged, support::Soon()));
    ExpectAnswersOfMemory(tickets);
    store.reset();
  };
  use_and_close();
  EXPECT_TRUE(support::PassesInForkedWorker(use_and_close));
}

TEST_F(RocksDbTest, AChildThatIsForkedWhileAStoreIsOpenCanExit) {
  if (!support::kCanForkWorkers) {
    GTEST_SKIP() << "the thread sanitizer cannot follow a forked worker";
  }
  // The replay flushes, which starts RocksDB's threads.
  ASSERT_OK(Fill(*OpenInMemory(tickets), tickets, 500));
  ASSERT_OK_AND_ASSIGN(const support::Finished done,
                       support::RunProcess({.argv = {HALO_DISK_PROGRAM, url, cache, "-1", "fork"}},
                                           support::Soon()));
  EXPECT_EQ(done.exit.code, 0) << done.err;
  EXPECT_THAT(done.out, testing::StartsWith("500 tickets"));
}

TEST_F(RocksDbTest, AKilledProcessGoesOnFromItsLastFlushAndMayCloseAfterMain) {
  constexpr int kPairs = 1500;
  const auto run = [&] {
    return support::RunProcess({.argv = {HALO_DISK_PROGRAM, url, cache, "-1"}}, support::Soon());
  };
  // A replay into an empty folder would begin again, so a first run fills one.
  ASSERT_OK(Fill(*OpenInMemory(tickets), tickets, 1000, kPairs));
  ASSERT_OK(run());
  {
    const std::unique_ptr<Store> writer = OpenInMemory(tickets);
    Answers answers;
    for (int i = 0; i < kPairs; ++i) {
      const Changes pair = {tickets.Append(KeyOfNumber(i), 1), tickets.log.Append("1 ")};
      writer->WriteAsync([pair](const Reader&) { return pair; }, {}, answers.NewCallback());
    }
    ASSERT_TRUE(answers.WaitForAll());
  }
  // The program hangs in the middle of its replay.
  ASSERT_OK_AND_ASSIGN(const auto killed,
                       support::Process::Start({.argv = {HALO_DISK_PROGRAM, url, cache, "1000"}}));
  ASSERT_OK(killed->WaitForLine("hangs", support::Soon()));
  killed->Signal(SIGKILL);
  ASSERT_OK(killed->Wait(support::Soon()));
  ASSERT_OK_AND_ASSIGN(const support::Finished second, run());
  EXPECT_EQ(second.exit.code, 0) << second.err;
  EXPECT_THAT(second.out, testing::MatchesRegex("2501 tickets, 1501 logged, [5-8].. folded\n"));
  ASSERT_OK_AND_ASSIGN(const support::Finished third, run());
  EXPECT_EQ(third.exit.code, 0) << third.err;
  EXPECT_THAT(third.out, testing::StartsWith("2502 tickets, 1502 logged"));
}

}  // namespace

}  // namespace engine::inline libhalo
