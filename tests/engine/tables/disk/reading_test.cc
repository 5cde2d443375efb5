// What a table on disk keeps in memory, and how much it reads.

#include <thread>

#include "engine/past.h"
#include "tests/engine/tables/disk/fixture.h"

namespace engine::inline libhalo {
namespace {

TEST_F(OnDiskTest, OpenRefusesWhatCannotLieOnDisk) {
  const auto open = [&](std::vector<Stream> streams, std::size_t memory, const std::string& dir) {
    return Store::Open(":memory:", tickets.All(),
                       {.snapshot_dir = dir, .on_disk = OnDisk(std::move(streams), {memory})});
  };
  const auto is_refused = [](const char* why) {
    return StatusIs(StatusCode::kInvalidArgument, HasSubstr(why));
  };
  EXPECT_THAT(open({tickets.secrets}, 1 << 20, cache), is_refused("a StateTable stays in memory"));
  EXPECT_THAT(open({tickets.by_label}, 1 << 20, cache), is_refused("name the source"));
  EXPECT_THAT(open({kAccounts}, 1 << 20, cache), is_refused("not among the streams"));
  EXPECT_THAT(open({tickets.table}, 256, cache), is_refused("in bytes"));
  EXPECT_THAT(open({tickets.table}, 1 << 20, ""), is_refused("needs snapshot_dir"));
  EXPECT_THAT(
      Store::Open(":memory:", {kAccounts}, {.snapshot_dir = cache, .on_disk = OnDisk({kAccounts})}),
      is_refused("StateCodec"));

  support::ExpectErrorLogs();
  ASSERT_OK(Open(tickets));
  EXPECT_THAT(Store::Open(url, tickets.All(), OptionsOf(tickets)),
              StatusIs(StatusCode::kUnavailable, HasSubstr("another store is using")));
  EXPECT_OK(Flush(tickets));
}

TEST_F(OnDiskTest, PointersStayValidAcrossLookUpsAndAFlush) {
  ASSERT_OK(Open(tickets));
  ASSERT_OK(Fill(*store, tickets, 10'000));
  ASSERT_OK(Flush(tickets));
  const std::unique_ptr<Store> writer = OpenInMemory(tickets);
  ASSERT_OK(store->Read([&](const Reader& state) {
    const std::string key = KeyOfNumber(7);
    const Ticket* found = state.Find(tickets.table, key);
    const std::string_view indexed = state.KeyOf(tickets.by_label, "label of " + KeyOfNumber(8));
    std::string_view index_key;
    state.Scan(tickets.by_label, {.limit = 1},
               [&](std::string_view own, std::string_view, const Ticket&) { index_key = own; });
    const double flushes = Metric("halo_disk_flushes_total");
    Thread("writer", [&] {
      EXPECT_OK(Commit(*store, {tickets.Append(key, 5, "changed")}));
      EXPECT_OK(Flush(tickets));
    }).Join();
    EXPECT_GT(Metric("halo_disk_flushes_total"), flushes);
    for (int i = 0; i < 10'000; ++i) {
      ASSERT_EQ(state.Get(tickets.table, KeyOfNumber(i)).sum, 1);
    }
    EXPECT_EQ(state.Find(tickets.table, key), found);
    EXPECT_EQ(found->label, "label of " + key);
    EXPECT_EQ(indexed, KeyOfNumber(8));
    EXPECT_EQ(index_key, "label of " + KeyOfNumber(0));
  }));
}

TEST_F(OnDiskTest, AScrapeCountsTheRowsWithoutReadingTheDisk) {
  ASSERT_OK(Open(tickets));
  ASSERT_OK(Fill(*store, tickets, 100));
  ASSERT_OK(Flush(tickets));
  ASSERT_OK(Open(tickets));
  const double reads = Metric("halo_disk_reads_total");
  const auto metrics = support::Exposition::Parse(store->Metrics()).value();
  EXPECT_EQ(Metric("halo_disk_reads_total"), reads);
  EXPECT_EQ(metrics.Value("halo_table_rows", {{"table", "tickets"}}), 101);
  const auto count = [&](const Reader& state) { return state.CountPrefix(tickets.by_amount, ""); };
  EXPECT_EQ(metrics.Value("halo_table_rows", {{"table", tickets.by_amount.name()}}),
            store->Query(count).value());
}

TEST_F(OnDiskTest, NothingKeepsAllRowsInMemory) {
  constexpr int kKeys = 4000;
  setup.memory = std::size_t{2} << 20;
  ASSERT_OK(Fill(*OpenInMemory(tickets), tickets, kKeys));
  const auto expect_few_states = [](const char* during) {
    EXPECT_LT(Alive::peak.exchange(Alive::now), kKeys / 4) << during;
  };
  Alive::peak = Alive::now.load();

  ASSERT_OK(Open(tickets));
  expect_few_states("the first start");
  const std::string text = TextOfAll(*store, tickets).value();
  expect_few_states("a scan that forgets its rows");

  ASSERT_OK(Open(tickets));
  ASSERT_TRUE(support::WaitFor(
      [] {
        return std::ranges::any_of(support::LogLines(), [](const std::string& line) {
          return line.find("read again what the snapshot left out") != std::string::npos;
        });
      },
      support::Soon()));
  expect_few_states("a restart and its check of the history");

  {
    ASSERT_OK_AND_ASSIGN(const PastStore past, PastStore::Open(*store, Tx{LastTx()}));
    EXPECT_TRUE(TextOfAll(past, tickets).value() == text);
    expect_few_states("a PastStore");
  }

  RestoreTo(LastTx() - 10);
  const auto count = [&](const Reader& state) { return state.CountPrefix(tickets.table, ""); };
  ASSERT_TRUE(support::WaitFor([&] { return store->Query(count).value_or(0) == kKeys - 500; },
                               support::Soon()));
  expect_few_states("a restore");
}

// A layer of 1 MiB has room for about 6,000 entries, and the rows alone would never fill it.
TEST_F(OnDiskTest, EachIndexEntryCountsTowardsAFullLayer) {
  const Index<Ticket> by_words(tickets.table, "by-words", [](const Ticket& ticket) {
    Keys words;
    for (int i = 0; i < 100 && ticket.sum == 1; ++i) {
      words.all.push_back(std::to_string(i));
    }
    return words;
  });
  setup = {.layer_records = 50'000, .memory = std::size_t{12} << 20, .fence_gap = 1024};
  const auto open = [&] {
    store.reset();
    store = Store::Open(url, {tickets.table, tickets.log, by_words}, OptionsOf(tickets)).value();
  };
  const auto add_one_to_all = [&] {
    for (int i = 0; i < 300; i += 10) {
      ASSERT_OK(Fill(*store, tickets, 10, i));
    }
  };
  const auto has_small_flushes = testing::AllOf(testing::Gt(3000), testing::Lt(8000));
  open();
  add_one_to_all();
  EXPECT_THAT(disk->largest_batch.exchange(0), has_small_flushes) << "live writes";

  store.reset();
  std::filesystem::remove_all(cache);
  open();
  EXPECT_THAT(disk->largest_batch.exchange(0), has_small_flushes) << "a replay";

  add_one_to_all();
  EXPECT_THAT(disk->largest_batch.exchange(0), has_small_flushes) << "hidden entries";

  ASSERT_OK(Fill(*store, tickets, 2000));
  ASSERT_OK(Fill(*store, tickets, 2000));
  for (int i = 2000; i < 2300; i += 10) {
    ASSERT_OK(Fill(*store, tickets, 10, i));
  }
  store.reset();
  std::filesystem::remove_all(cache);
  disk->largest_batch = 0;
  open();
  EXPECT_THAT(disk->largest_batch.load(), has_small_flushes) << "after rows without entries";
}

// A layer of 1 MiB has room for about 50 of the final states, and for 400 of the first.
TEST_F(OnDiskTest, AReplayWeighsAStateThatGrowsByMoreThanItsEvents) {
  const EventTable<Ticket> histories(
      1, "histories",
      [](Ticket ticket, std::string_view /*event*/) {
        ticket.label.append(1000, 'x');
        return ticket;
      },
      tickets.Codec());
  ASSERT_OK_AND_ASSIGN(store, Store::Open(url, {histories}));
  for (int write = 0; write < 60; ++write) {
    Changes changes;
    for (int i = 0; i < 100; ++i) {
      changes.push_back(histories.Append(KeyOfNumber(write % 6 * 100 + i), "+"));
    }
    ASSERT_OK(Commit(*store, changes));
  }
  const auto tables = std::make_shared<DiskTables>(*OnDisk({histories}, {.memory = 8 << 20}));
  disk->UseFor(*tables);
  ASSERT_OK(Store::Open(url, {histories}, {.snapshot_dir = cache, .on_disk = tables}));
  EXPECT_THAT(disk->largest_batch.load(), testing::AllOf(testing::Gt(25), testing::Lt(100)));
}

// A guess lives for 50 ms, and a write of thousands of rows takes longer.
TEST_F(OnDiskTest, SlowWritesAreNotJudgedAgainAndAgain) {
  constexpr int kWrites = 6;
  ASSERT_OK(Open(tickets));
  ASSERT_OK(Flush(tickets));
  int decisions = 0;
  const auto decide_slowly = [&](const Reader& /*state*/) {
    ++decisions;
    std::this_thread::sleep_for(std::chrono::milliseconds(80));
    return Changes{tickets.Append("slow", 1)};
  };
  for (int i = 0; i < kWrites; ++i) {
    ASSERT_OK(store->Write(decide_slowly));
  }
  EXPECT_LE(decisions, kWrites + 2);
}

TEST_F(OnDiskTest, AStoreInMemoryNeitherUsesNorLeavesFiles) {
  const auto run_test = [&] {
    ASSERT_OK_AND_ASSIGN(const auto own,
                         Store::Open(":memory:", tickets.All(), OptionsOf(tickets)));
    EXPECT_EQ(TextOfAll(*own, tickets).value(), "0");
    ASSERT_OK(Fill(*own, tickets, 200));
    EXPECT_FALSE(PathsInCache("halo-table-").empty());
  };
  run_test();
  run_test();
  EXPECT_THAT(PathsInCache(""), testing::IsEmpty());

  ASSERT_OK(Open(tickets));
  ASSERT_OK(Fill(*store, tickets, 100));
  store.reset();
  const std::vector<std::string> files = PathsInCache("");
  run_test();
  EXPECT_THAT(PathsInCache(""), testing::UnorderedElementsAreArray(files));
}

TEST_F(OnDiskTest, APastStoreRemovesItsFolderAndOutlivesItsStore) {
  const auto folders = [this] {
    return std::ranges::count_if(std::filesystem::directory_iterator(cache),
                                 [](const auto& entry) { return entry.is_directory(); });
  };
  setup.memory = std::size_t{1} << 20;
  ASSERT_OK(Open(tickets));
  ASSERT_OK(Fill(*store, tickets, 500));
  const std::string text = TextOfAll(*store, tickets).value();
  {
    ASSERT_OK_AND_ASSIGN(const PastStore past,
                         PastStore::Open(url, tickets.All(), Tx{LastTx()}, OptionsOf(tickets)));
    ASSERT_OK(Open(tickets));
    EXPECT_EQ(folders(), 4);
    store.reset();
    EXPECT_TRUE(TextOfAll(past, tickets).value() == text);
  }
  EXPECT_EQ(folders(), 2);
}

// A fold may move the state out of a row that nobody else has. A flush has it.
TEST_F(OnDiskTest, AFoldLeavesTheRowsOfASlowFlushAlone) {
  const std::string label(100'000, 'x');
  ASSERT_OK(Open(tickets));
  ASSERT_OK(Flush(tickets));  // A replay into an empty folder would flush the row only once.
  store.reset();
  const std::unique_ptr<Store> writer = OpenInMemory(tickets);
  for (int i = 0; i < 40; ++i) {
    ASSERT_OK(
        Commit(*writer, {tickets.Append("busy", 1, i % 4 == 0 ? label + std::to_string(i) : "")}));
  }
  setup.memory = std::size_t{6} << 20;
  ASSERT_OK(Open(tickets));
  EXPECT_GT(Metric("halo_disk_flushes_total"), 2);
  ExpectAnswersOfMemory(tickets);

  disk->holds_writes = true;
  setup.layer_records = 50'000;
  ASSERT_OK(Commit(*store, {tickets.Append("busy", 1)}));
  ExpectAnswersOfMemory(tickets);
  disk->holds_writes = false;
}

TEST_F(OnDiskTest, APageOfReactionsReadsEachRowAFewTimes) {
  constexpr int kEvents = 1000;
  setup.layer_records = 50'000;
  setup.fence_gap = 1024;
  ASSERT_OK(Open(tickets));
  ASSERT_OK(Fill(*store, tickets, kEvents));
  ASSERT_OK(Commit(*store, Changes(kEvents, tickets.log.Append("1 "))));
  ASSERT_OK(Open(tickets));
  disk->reads = 0;
  const auto relabel = [&](const Reader& /*state*/, const Record& event) {
    const std::string key = KeyOfNumber(static_cast<int>(Raw(event.position)) - 1);
    return Changes{tickets.Append(key, 1, "new label of " + key)};
  };
  ASSERT_OK_AND_ASSIGN(const auto job, store->SubscribeAsLeader("relabel", tickets.log, relabel));
  ASSERT_TRUE(support::WaitFor(
      [&] { return store->Health().jobs.at(0).lag == std::optional<std::uint64_t>(0); },
      support::Soon()));
  // The trial and the fold each read the row, and look for its new label.
  EXPECT_LT(disk->reads, 5 * kEvents);
  ExpectAnswersOfMemory(tickets);
}

TEST_F(OnDiskTest, TheFirstEntryOfAQueueCostsNothingForThoseThatHaveLeft) {
  constexpr int kKeys = 2000;
  ASSERT_OK(Open(tickets));
  ASSERT_OK(Fill(*store, tickets, kKeys));
  Changes done;
  for (int i = 0; i < kKeys - 10; ++i) {
    done.push_back(tickets.Append(KeyOfNumber(i), 0, "past " + KeyOfNumber(i)));
  }
  ASSERT_OK(Commit(*store, done));
  ASSERT_OK(Flush(tickets));
  disk->scanned_keys = 0;
  std::string first;
  ASSERT_OK(store->Read([&](const Reader& state) {
    state.Scan(tickets.by_label, {.limit = 1},
               [&](std::string_view, std::string_view key, const Ticket&) { first = key; });
  }));
  EXPECT_EQ(first, KeyOfNumber(kKeys - 10));
  EXPECT_LT(disk->scanned_keys, 100);
}

TEST_F(OnDiskTest, AnotherProcessFindsADifferingStateOnDisk) {
  support::ExpectErrorLogs();
  ASSERT_OK(Open(tickets));
  ASSERT_OK(Fill(*store, tickets, 300));
  ASSERT_OK(Commit(*store, {tickets.Append(KeyOfNumber(250), 5)}));
  ASSERT_OK(Flush(tickets));
  const auto twice = [](Ticket ticket, std::string_view payload) {
    ticket.sum += payload.starts_with("5 ") ? 5 : 0;
    return Tickets::Add(std::move(ticket), payload);
  };
  const EventTable<Ticket> other(1, "tickets", twice, tickets.Codec());
  const std::unique_ptr<Store> peer = Store::Open(url, {other}).value();
  for (const Store* each : {store.get(), peer.get()}) {
    EXPECT_TRUE(support::WaitFor([&] { return !each->Health().differing_tables.empty(); },
                                 support::Soon()));
  }
}

}  // namespace

}  // namespace engine::inline libhalo
