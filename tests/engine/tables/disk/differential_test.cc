// A store on disk gives every answer that one in memory gives, through random writes, restarts and
// restores.

#include <absl/strings/str_format.h>

#include "engine/base/bytes.h"
#include "engine/past.h"
#include "tests/engine/tables/disk/fixture.h"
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

}  // namespace

}  // namespace engine::inline libhalo
