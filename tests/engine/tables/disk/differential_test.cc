// A store on disk gives every answer that one in memory gives, through random writes, restarts and
// restores, and after a replay that has sorted its records.

#include <absl/strings/str_format.h>
#include <unistd.h>

#include "engine/base/bytes.h"
#include "engine/past.h"
#include "tests/engine/tables/disk/fixture.h"
#include "tests/support/forked_worker.h"
#include "tests/support/seeded_random.h"

namespace engine::inline libhalo {
namespace {

// Its texts are short, and have the bytes that the keys on disk treat specially.
std::string RandomText(Random& random, std::size_t least) {
  constexpr std::string_view kBytes("\0\1a\xFF", 4);
  std::string text;
  for (std::size_t left = least + random.Below(4 - least); left > 0; --left) {
    text += kBytes[random.Below(kBytes.size())];
  }
  return text;
}

Range RandomRange(Random& random, const std::function<std::string()>& bound) {
  const auto maybe = [&] { return random.Below(3) == 0 ? bound() : ""; };
  return {.prefix = maybe().substr(0, 1 + random.Below(2)),
          .from = maybe(),
          .after = maybe(),
          .after_row = random.Below(2) == 0 ? RandomText(random, 0) : "",
          .limit = random.Below(2) == 0 ? SIZE_MAX : random.Below(9),
          .descending = random.Below(2) == 0,
          .forgets_rows = random.Below(2) == 0};
}

// Returns the answer to one random question.
std::string Ask(const Reader& state, const Tickets& tickets, Random& random) {
  std::string answer;
  const auto add = [&](std::string_view key, const Ticket& ticket) {
    answer.append(key).append("=").append(ticket.Text()).append(";");
  };
  const auto add_entry = [&](std::string_view index_key, std::string_view key, const Ticket& t) {
    answer.append(index_key).append(":");
    add(key, t);
  };
  const auto text = [&] { return RandomText(random, 0); };
  const auto digit = [&] { return std::to_string(random.Below(10)); };
  const bool is_label = random.Below(2) == 0;
  const Index<Ticket>& index = is_label ? tickets.by_label : tickets.by_digit;
  const auto index_key = is_label ? std::function<std::string()>(text) : digit;
  const std::string key = text();
  const std::string wanted = index_key();
  switch (random.Below(9)) {
    case 0:
      return state.Get(tickets.table, key).Text() + ToHex(state.Version(tickets.table, key));
    case 1:
      state.Scan(tickets.table, RandomRange(random, text), add);
      return answer;
    case 2:
      state.Scan(index, wanted, RandomRange(random, text), add);
      return answer;
    case 3:
      state.Scan(index, RandomRange(random, index_key), add_entry);
      return answer;
    case 4:
      state.Scan(is_label ? tickets.by_amount : tickets.log_by_amount, RandomRange(random, digit),
                 add);
      return answer;
    case 5:
      return std::to_string(state.CountPrefix(tickets.table, key));
    case 6:
      return absl::StrFormat("%d %d", state.Count(index, wanted), state.CountPrefix(index, wanted));
    case 7:
      return std::to_string(state.CountPrefix(tickets.by_amount, is_label ? "" : digit()));
    default:
      return std::string(state.KeyOf(index, wanted));
  }
}

std::vector<std::string> AskMany(auto& store, const Tickets& tickets, std::uint64_t seed) {
  support::SeededRandom random(seed);
  std::vector<std::string> answers;
  for (int i = 0; i < 40; ++i) {
    std::string answer;
    const ReadFunction ask = [&](const Reader& state) { answer = Ask(state, tickets, random); };
    absl::Status status;
    if constexpr (std::is_same_v<decltype(store), Store&>) {
      status = store.Read(ask, i == 0 ? Freshness::kLatest : Freshness::kCached);
    } else {
      status = store.Read(ask);
    }
    answers.push_back(status.ok() ? answer : status.ToString());
  }
  return answers;
}

std::string TextOfHealth(const StoreHealth& health) {
  std::string text;
  for (const StoppedKey& stopped : health.stopped_keys) {
    text += stopped.table + "/" + stopped.key + "/" + stopped.why.ToString() + "\n";
  }
  for (const Clash& clash : health.clashes) {
    text += clash.index + "/" + clash.key + "/" + testing::PrintToString(clash.rows) + "\n";
  }
  return text;
}

std::string TextOfHistory(Store& store, const Tickets& tickets, const std::string& key) {
  std::string text;
  const absl::StatusOr<std::vector<Record>> records = store.History(tickets.table, key);
  for (const Record& record : records.value_or(std::vector<Record>())) {
    text += ToHex(Raw(record.digest));
  }
  return text + records.status().ToString();
}

class DifferentialTest : public OnDiskTest {
 protected:
  Changes RandomChanges(const Tickets& declared, bool may_stop) {
    Changes changes;
    for (std::size_t left = 1 + random.Below(4); left > 0; --left) {
      const int amount =
          may_stop && random.Below(60) == 0 ? 13 : static_cast<int>(random.Below(12));
      const std::string label = random.Below(3) == 0 ? RandomText(random, 1) : "";
      changes.push_back(random.Below(6) == 0
                            ? declared.log.Append(Ticket{amount, label}.Text())
                            : declared.Append(RandomText(random, 1), amount, label));
    }
    return changes;
  }

  void Write(Store& memory, bool may_stop) {
    if (random.Below(5) == 0) {
      ASSERT_OK(Commit(*lenient_store, RandomChanges(lenient, may_stop)));
      return;
    }
    // What one store refuses, the other must refuse too.
    const Changes changes = RandomChanges(strict, may_stop);
    const bool is_disk_first = random.Below(2) == 0;
    if (const absl::Status first = Commit(is_disk_first ? *store : memory, changes); !first.ok()) {
      ASSERT_EQ(Commit(is_disk_first ? memory : *store, changes), first);
    }
  }

  void Compare(Store& memory) {
    const std::uint64_t seed = random.NextU64();
    ASSERT_EQ(AskMany(*store, strict, seed), AskMany(memory, strict, seed));
    ASSERT_EQ(TextOfHealth(store->Health()), TextOfHealth(memory.Health()));
    const std::string key = RandomText(random, 1);
    ASSERT_EQ(TextOfHistory(*store, strict, key), TextOfHistory(memory, strict, key));
  }

  void Restore(Store& memory) {
    RestoreTo(LastTx() - random.Below(12));
    // A restore leaves the connections alone, so a store notices it only at its next look.
    const std::uint64_t tx = LastTx();
    for (Store* each : {store.get(), &memory, lenient_store.get()}) {
      ASSERT_TRUE(support::WaitFor(
          [&] {
            const ViewPtr view = RuntimeOf(*each).main().Last();
            return Raw(view->tx) <= tx && CheckHealthy(*view).ok();
          },
          support::Soon()));
    }
  }

  void Run(int steps, bool may_stop) {
    support::ExpectErrorLogs();
    setup.stops_only_bad_keys = may_stop;
    lenient_store = OpenInMemory(lenient);
    const std::unique_ptr<Store> memory = OpenInMemory(strict);
    for (int step = 0; step < steps && !HasFailure(); ++step) {
      SCOPED_TRACE(step);
      if (step % 40 == 0) {
        setup.layer_records = 1 + random.Below(7);
        ASSERT_OK(Open(strict));
      }
      if (step == steps / 2 + 10) {
        Restore(*memory);
      }
      Write(*memory, may_stop && step > steps / 3);
      Compare(*memory);
    }
    const AsOf point = Tx{LastTx() / 2};
    const std::uint64_t seed = random.NextU64();
    ASSERT_OK_AND_ASSIGN(const PastStore on_disk, PastStore::Open(*store, point));
    ASSERT_OK_AND_ASSIGN(const PastStore in_memory, PastStore::Open(*memory, point));
    EXPECT_EQ(AskMany(on_disk, strict, seed), AskMany(in_memory, strict, seed));
    EXPECT_GT(Metric("halo_disk_flushes_total"), 0);
  }

  support::SeededRandom random;
  const Tickets strict{{.is_strict = true}};
  const Tickets lenient{{.ignores_labels = true}};
  std::unique_ptr<Store> lenient_store;
};

TEST_F(DifferentialTest, EveryAnswerEqualsThatOfMemory) {
  Run(320, /*may_stop=*/false);
}

TEST_F(DifferentialTest, EveryAnswerEqualsThatOfMemoryWithStoppedKeys) {
  Run(200, /*may_stop=*/true);
}

TEST_F(DifferentialTest, EveryAnswerOfRocksDbEqualsThatOfMemory) {
  disk = nullptr;
  Run(240, /*may_stop=*/false);
}

// Its journal is too large for a layer, and the events of a key lie anywhere in it.
class SortedDifferentialTest : public DifferentialTest {
 protected:
  static constexpr int kEvents = 4000;

  SortedDifferentialTest() {
    support::ExpectErrorLogs();
    setup.memory = std::size_t{1} << 20;
  }

  // The events with these numbers get these amounts. Some labels clash.
  void FillJournal(const std::map<int, int>& amounts = {}) {
    const std::unique_ptr<Store> writer = OpenInMemory(lenient);
    Changes changes;
    for (int event = 0; event < kEvents; ++event) {
      const std::string key = RandomText(random, 1) + std::string(random.Below(8), 'k');
      const int amount =
          amounts.contains(event) ? amounts.at(event) : static_cast<int>(random.Below(12));
      const std::string label =
          random.Below(40) == 0 ? RandomText(random, 1) : "label " + std::to_string(event);
      changes.push_back(lenient.Append(key, amount, label));
      keys.insert(key);
      if (random.Below(60) == 0 || event + 1 == kEvents) {
        ASSERT_OK(Commit(*writer, std::exchange(changes, {})));
      }
    }
  }

  absl::Status OpenEmpty(const Tickets& declared) {
    store.reset();
    std::filesystem::remove_all(cache);
    return Open(declared);
  }

  std::vector<std::string> AllAnswers(auto& from, const Tickets& declared, std::uint64_t seed) {
    std::vector<std::string> answers = AskMany(from, declared, seed);
    const absl::StatusOr<std::string> all = TextOfAll(from, declared);
    answers.push_back(all.value_or(all.status().ToString()));
    const auto ask = [&](const ReadFunction& read) {
      answers.push_back(from.Read(read).ToString());
    };
    ask([&](const Reader& state) { state.Get(declared.by_amount, "1"); });
    ask([&](const Reader& state) {
      for (const std::string& key : keys) {
        answers.push_back(state.Get(declared.table, key).Text());
      }
    });
    return answers;
  }

  void CompareAll(const Tickets& declared) {
    const Tickets same(declared.rules);
    const std::unique_ptr<Store> memory = OpenInMemory(same);
    const std::uint64_t seed = random.NextU64();
    ASSERT_EQ(AllAnswers(*store, declared, seed), AllAnswers(*memory, same, seed));
    ASSERT_EQ(TextOfHealth(store->Health()), TextOfHealth(memory->Health()));
    const auto digest = [&](Store& of) {
      return RuntimeOf(of).main().Last()->Find(declared.table.id())->image->StateDigest();
    };
    ASSERT_EQ(digest(*store), digest(*memory));
  }

  std::set<std::string> keys;
};

TEST_F(SortedDifferentialTest, EachRowIsWrittenOnceAndEveryAnswerEqualsThatOfMemory) {
  FillJournal();
  for (const Tickets* declared : {&tickets, &strict}) {
    disk->own_rows_put = spill_disk->files = 0;
    ASSERT_OK(OpenEmpty(*declared));
    EXPECT_EQ(*declared->folds, kEvents);
    EXPECT_EQ(disk->own_rows_put, keys.size());
    EXPECT_EQ(spill_disk->files, 2);  // One merge cannot take all runs.
    CompareAll(*declared);
    ASSERT_OK(Open(*declared));
    EXPECT_EQ(*declared->folds, 0);
    CompareAll(*declared);
  }
}

TEST_F(SortedDifferentialTest, APastStoreAndARebuildAfterARestoreSortToo) {
  FillJournal();
  lenient_store = OpenInMemory(lenient);
  const std::unique_ptr<Store> memory = OpenInMemory(tickets);
  ASSERT_OK(Open(tickets));
  spill_disk->files = 0;
  const AsOf point = Tx{LastTx() * 2 / 3};
  ASSERT_OK_AND_ASSIGN(const PastStore on_disk, PastStore::Open(*store, point));
  ASSERT_OK_AND_ASSIGN(const PastStore in_memory, PastStore::Open(*memory, point));
  EXPECT_EQ(AllAnswers(on_disk, tickets, 1), AllAnswers(in_memory, tickets, 1));
  EXPECT_GT(spill_disk->files.exchange(0), 0);
  RestoreTo(LastTx() - 5);
  Restore(*memory);
  EXPECT_GT(spill_disk->files, 0);
  CompareAll(tickets);
}

// The table refuses 13, and the derived table 12 and 13. Both refuse again later.
TEST_F(SortedDifferentialTest, TheEarliestRefusalStopsADerivedTable) {
  setup.stops_only_bad_keys = true;
  FillJournal({{1000, 12}, {2000, 13}, {2500, 13}, {2600, 14}, {3000, 13}, {3500, 13}});
  for (const int largest : {11, 12, 13, 14}) {
    SCOPED_TRACE(largest);
    const Tickets declared({.is_strict = true, .largest_amount = largest});
    disk->own_rows_put = 0;
    ASSERT_OK(Open(declared));
    EXPECT_EQ(disk->own_rows_put, keys.size());
    CompareAll(declared);
    store.reset();
  }
}

TEST_F(SortedDifferentialTest, AKeyThatHasStoppedInTheFirstLayerStaysStopped) {
  setup.stops_only_bad_keys = true;
  FillJournal({{5, 13}, {2000, 13}});
  ASSERT_OK(Open(strict));
  CompareAll(strict);
}

TEST_F(SortedDifferentialTest, TheEarliestRefusalStopsTheStream) {
  FillJournal({{700, 13}, {1500, 13}, {2500, 13}, {3000, 13}, {3500, 13}});
  const absl::Status in_memory =
      Store::Open(url, strict.All(), {.stops_only_bad_keys = false}).status();
  ASSERT_THAT(in_memory, StatusIs(StatusCode::kDataLoss, HasSubstr("record 701 of")));
  EXPECT_EQ(Open(strict), in_memory);
}

TEST_F(SortedDifferentialTest, AFullOrDamagedSpillFileChangesNoAnswer) {
  FillJournal();
  for (const DiskFault fault : {DiskFault::kOutage, DiskFault::kDamage}) {
    // The second write is one of the merge into fewer runs.
    for (const int write : {static_cast<int>(random.Below(60)), 120}) {
      SCOPED_TRACE(write);
      spill_disk->fault = fault;
      spill_disk->writes_until_fault = write;
      disk->own_rows_put = 0;
      ASSERT_OK(OpenEmpty(tickets));
      EXPECT_GT(disk->own_rows_put, keys.size());
      CompareAll(tickets);
    }
  }
}

TEST_F(SortedDifferentialTest, AFullDiskInTheMiddleChangesNoAnswer) {
  FillJournal();
  ASSERT_OK(Open(tickets));
  const auto flushes = static_cast<int>(Metric("halo_disk_flushes_total"));
  for (const int write : {0, flushes / 2, flushes - 1}) {
    SCOPED_TRACE(write);
    store.reset();
    disk->writes_until_full = write;
    EXPECT_THAT(OpenEmpty(tickets), StatusIs(StatusCode::kUnavailable, HasSubstr("is full")));
    disk->is_full = false;
    ASSERT_OK(Open(tickets));
    CompareAll(tickets);
  }
}

TEST_F(SortedDifferentialTest, WithLittleRoomItSortsOnePartOfTheStreamAtATime) {
  FillJournal();
  setup.free_bytes = 100'000;
  ASSERT_OK(Open(tickets));
  EXPECT_EQ(*tickets.folds, kEvents);
  EXPECT_GT(spill_disk->files, 3);
  CompareAll(tickets);
}

TEST_F(SortedDifferentialTest, ACrashInTheMiddleChangesNoAnswerAndLeavesNoSpillFile) {
  if (!support::kCanForkWorkers) {
    GTEST_SKIP() << "the thread sanitizer cannot follow a forked worker";
  }
  disk = nullptr;
  FillJournal();
  EXPECT_TRUE(support::PassesInForkedWorker([this] {
    const auto crash = [folds = 0](const Ticket& /*before*/) mutable {
      if (++folds == kEvents * 3 / 4) {
        _exit(0);
      }
    };
    ADD_FAILURE() << "it has not crashed: " << Open(Tickets({.on_fold = crash}));
  }));
  std::set<std::string> endings;
  for (const auto& file : std::filesystem::directory_iterator(Folders().at(0))) {
    EXPECT_THAT(file.path().filename().string(), testing::Not(HasSubstr("spill")));
    endings.insert(file.path().extension());
  }
  EXPECT_THAT(endings, testing::Contains(".sst"));
  ASSERT_OK(Open(tickets));
  EXPECT_EQ(*tickets.folds, kEvents);
  CompareAll(tickets);
}

TEST_F(SortedDifferentialTest, TheStateOfAHugeKeyIsNotCopiedForEachEvent) {
  FillJournal();
  Changes changes(500, lenient.Append("huge", 0));
  changes.front() = lenient.Append("huge", 0, std::string(200'000, 'x'));
  ASSERT_OK(Commit(*OpenInMemory(lenient), changes));
  int copies = 0;
  const auto count = [&copies, last = std::string_view()](const Ticket& before) mutable {
    if (before.label.size() == 200'000) {
      copies += std::exchange(last, before.label).data() == before.label.data() ? 0 : 1;
    }
  };
  const Tickets counting({.on_fold = count});
  ASSERT_OK(Open(counting));
  store.reset();
  EXPECT_EQ(copies, 1);
  ASSERT_OK(Open(tickets));
  CompareAll(tickets);
}

TEST_F(SortedDifferentialTest, AFewRowsWithManyEventsAreNotSorted) {
  const std::unique_ptr<Store> writer = OpenInMemory(tickets);
  for (int i = 0; i < 40; ++i) {
    const std::string key = *keys.insert(KeyOfNumber(i % 5)).first;
    ASSERT_OK(Commit(*writer, Changes(50, tickets.Append(key, 1, key + std::string(200, 'x')))));
  }
  ASSERT_OK(Open(tickets));
  EXPECT_EQ(spill_disk->files, 0);
  CompareAll(tickets);
}

}  // namespace

}  // namespace engine::inline libhalo
