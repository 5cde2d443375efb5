// Three processes write at random while tables are compacted and purged, or while connections are
// cut and processes crash. A subscriber replays their writes one by one, and that replay is the
// model for every past state.

#include <array>
#include <sstream>

#include <gmock/gmock.h>

#include "engine/past.h"
#include "tests/embedding/random_shop.h"
#include "tests/support/fault_proxy.h"
#include "tests/support/pgbouncer.h"
#include "tests/support/poll.h"
#include "tests/support/postgres.h"
#include "tests/support/process.h"
#include "tests/support/seeded_random.h"
#include "tests/support/status_matchers.h"

namespace embedding {
namespace {

class SerialOrderTest : public testing::Test {
 protected:
  using Rows = std::map<std::string, int>;
  struct Shop {
    Rows orders, prices, offers, shelves, tallies;
  };

  // Returns the number that each write was told.
  std::map<std::string, engine::Tx> RunThreeProcesses(bool purges) {
    std::vector<std::unique_ptr<support::Process>> processes;
    for (int i = 0; i < 3; ++i) {
      std::vector<std::string> argv = {HALO_RANDOM_SHOP, url, std::to_string(random.NextU64())};
      argv.insert(argv.end(), purges && i == 0 ? 1 : 0, "purge");
      processes.push_back(support::Process::Start({.argv = argv}).value());
    }
    std::map<std::string, engine::Tx> numbers;
    for (const auto& process : processes) {
      EXPECT_EQ(process->Wait(engine::Deadline::Infinite()).value().code, 0) << process->Stderr();
      numbers.merge(NumbersOf(*process));
    }
    return numbers;
  }

  static std::map<std::string, engine::Tx> NumbersOf(const support::Process& process) {
    std::map<std::string, engine::Tx> numbers;
    std::istringstream lines(process.Stdout());
    std::uint64_t tx = 0;
    for (std::string write; lines >> write >> tx;) {
      numbers[write] = engine::Tx{tx};
    }
    return numbers;
  }

  // Applies an event to the model, in which its write must be valid. Returns the write's name.
  std::string Replay(const engine::Record& event) {
    const ShopEvent parsed(event.payload.view());
    const auto& [write, verb, item, value] = parsed;
    const auto row_of = [&parsed](const Rows& rows) {
      return rows.contains(parsed.item) ? rows.at(parsed.item) : 0;
    };
    if (verb == "tally") {
      EXPECT_EQ(model.tallies[item]++, value) << event.payload.view();
      return write;
    }
    if (verb == "shelve" || verb == "full") {
      EXPECT_EQ(std::ranges::count(model.shelves, value, &Rows::value_type::second),
                verb == "full" ? 1 : 0)
          << event.payload.view();
      if (verb == "shelve") {
        model.shelves[item] = value;
      }
      return write;
    }
    if (verb == "price" || verb == "offer") {
      Rows& table = verb == "price" ? model.prices : model.offers;
      table[item] = value;
      std::erase_if(table, [](const auto& row) { return row.second == 0; });
      return write;
    }
    EXPECT_EQ(row_of(model.orders) % 2, verb == "open" ? 0 : 1) << event.payload.view();
    if (verb == "pay") {
      EXPECT_EQ(row_of(model.prices), value) << event.payload.view();
    } else {
      ++model.orders[item];
    }
    return write;
  }

  void ExpectPast(const engine::PastStore& past, const engine::Table<int>& table,
                  const Rows& expected) {
    Rows rows;
    const absl::Status read = past.Read([&](const engine::Reader& state) {
      state.Scan(table, {}, [&](std::string_view key, int value) { rows.emplace(key, value); });
    });
    if (absl::IsOutOfRange(read) && !table.definition().holds_events) {
      ++removed[table.name()];
      return;
    }
    ++compared[table.name()];
    EXPECT_OK(read);
    EXPECT_EQ(rows, expected) << table.name();
  }

  std::string url;
  support::SeededRandom random;
  Shop model;
  Rows compared;
  Rows removed;
};

TEST_F(SerialOrderTest, SubscribersAndPastStatesFollowOneSerialOrderOfTheWrites) {
  url = support::SharedCluster().CreateDatabase("serial").value();
  const auto store = OpenShop(url).value();
  engine::MergedSubscription feed =
      store->Subscribe({kShopOrders, kShopLog}, engine::MergedCheckpoint());
  std::vector<std::pair<engine::Tx, Shop>> replayed;
  for (const bool purges : {false, true}) {
    const std::map<std::string, engine::Tx> numbers = RunThreeProcesses(purges);
    const std::vector<engine::Record> events = feed.Next().value();
    ASSERT_EQ(events.size(), numbers.size());
    for (const engine::Record& event : events) {
      const engine::Tx number = numbers.at(Replay(event));
      replayed.emplace_back(number, model);
    }
    for (const auto& [number, shop] : replayed) {
      SCOPED_TRACE(Raw(number));
      const engine::PastStore past = engine::PastStore::Open(*store, number).value();
      ExpectPast(past, kShopOrders, shop.orders);
      ExpectPast(past, kShopPrices, shop.prices);
      ExpectPast(past, kShopOffers, shop.offers);
      ASSERT_FALSE(HasFailure());
    }
  }
  EXPECT_GT(compared["prices"], 180);
  EXPECT_GT(removed["prices"], 0);
  EXPECT_GT(removed["offers"], 0);
}

// The parameter says whether the processes are behind PgBouncer. HALO_TEST_FAULT_ROUNDS says how
// often each fault happens.
class PlacedSerialOrderTest : public SerialOrderTest, public testing::WithParamInterface<bool> {
 protected:
  enum class Fault { kCutBeforeCommit, kCutAfterCommit, kCutAll, kKillProcess, kKillPostgres };

  void SetUp() override {
    url = cluster->CreateDatabase("serial").value();
    if (GetParam()) {
      pooler = support::PgBouncer::Start(
                   *cluster, {.pool_size = 12, .settings = {{"server_login_retry", "0"}}})
                   .value();
    }
    proxy = (pooler ? support::FaultProxy::Start(pooler->socket_directory(), pooler->port())
                    : support::FaultProxy::Start(cluster->socket_directory(), cluster->port()))
                .value();
  }

  void Start(std::size_t shop) {
    shops[shop] =
        support::Process::Start({.argv = {shop == 0 ? HALO_OTHER_RANDOM_SHOP : HALO_RANDOM_SHOP,
                                          proxy->Through(pooler ? pooler->Through(url) : url),
                                          std::to_string(random.NextU64()), "endless"}})
            .value();
  }

  void Kill(std::size_t shop) {
    shops[shop]->Signal(SIGKILL);
    EXPECT_EQ(shops[shop]->Wait(engine::Deadline::Infinite()).value().signal, SIGKILL)
        << shops[shop]->Stderr();
    told.merge(NumbersOf(*shops[shop]));
  }

  void WaitForWritesOfAll() {
    for (const auto& shop : shops) {
      const std::size_t goal = NumbersOf(*shop).size() + 10 + random.Below(10);
      ASSERT_TRUE(support::WaitFor([&] { return NumbersOf(*shop).size() >= goal; }, Patience(),
                                   std::chrono::milliseconds(20)))
          << shop->Stderr();
    }
  }

  void Cause(Fault fault) {
    if (fault == Fault::kCutAll) {
      proxy->CutAll();
    } else if (fault == Fault::kKillProcess) {
      const std::size_t shop = random.Below(shops.size());
      Kill(shop);
      Start(shop);
    } else if (fault == Fault::kKillPostgres) {
      cluster->Kill();
      ASSERT_OK(cluster->StartAgain());
    } else {
      using Cut = support::FaultProxy::Cut;
      for (const int goal = proxy->cuts() + 3; proxy->cuts() < goal;) {
        const int before = proxy->cuts();
        proxy->CutNextCommit(fault == Fault::kCutBeforeCommit ? Cut::kBefore : Cut::kAfter);
        ASSERT_TRUE(support::WaitFor([&] { return proxy->cuts() > before; }, Patience()));
      }
    }
  }

  void RunWithFaults() {
    const char* rounds = std::getenv("HALO_TEST_FAULT_ROUNDS");
    std::vector<Fault> faults;
    for (int round = rounds == nullptr ? 1 : std::stoi(rounds); round > 0; --round) {
      faults.insert(faults.end(), {Fault::kCutBeforeCommit, Fault::kCutAfterCommit, Fault::kCutAll,
                                   Fault::kKillProcess, Fault::kKillPostgres});
    }
    std::ranges::shuffle(faults, std::mt19937_64(random.NextU64()));
    for (std::size_t shop = 0; shop < shops.size(); ++shop) {
      Start(shop);
    }
    ASSERT_NO_FATAL_FAILURE(WaitForWritesOfAll());
    for (const Fault fault : faults) {
      ASSERT_NO_FATAL_FAILURE(Cause(fault));
      ASSERT_NO_FATAL_FAILURE(WaitForWritesOfAll());
    }
    for (std::size_t shop = 0; shop < shops.size(); ++shop) {
      Kill(shop);
    }
  }

  static engine::Deadline Patience() { return engine::Deadline::After(std::chrono::minutes(1)); }

  const std::unique_ptr<support::PostgresCluster> cluster =
      support::PostgresCluster::Start().value();
  std::unique_ptr<support::PgBouncer> pooler;
  std::unique_ptr<support::FaultProxy> proxy;
  std::array<std::unique_ptr<support::Process>, 3> shops;
  std::map<std::string, engine::Tx> told;  // What the killed processes have printed.
};

TEST_P(PlacedSerialOrderTest, PlacedAndPinnedWritesOfTwoExecutablesHaveOneOrderThroughFaults) {
  ASSERT_NO_FATAL_FAILURE(RunWithFaults());
  const auto store = OpenShop(url).value();
  engine::MergedSubscription feed =
      store->Subscribe({kShopOrders, kShopLog}, engine::MergedCheckpoint());
  std::vector<engine::Record> events;
  for (auto page = feed.Next().value(); !page.empty(); page = feed.Next().value()) {
    events.insert(events.end(), page.begin(), page.end());
  }

  std::map<std::string, engine::Tx> stored;
  std::size_t placed = 0;
  for (const engine::Record& event : events) {
    EXPECT_TRUE(stored.emplace(Replay(event), event.tx).second) << event.payload.view();
    placed += (event.flags & engine::kPlaced) != 0 ? 1 : 0;
    if (stored.size() % (events.size() / 5) == 0) {
      const engine::PastStore past = engine::PastStore::Open(*store, event.tx).value();
      ExpectPast(past, kShopOrders, model.orders);
      ExpectPast(past, kShopPrices, model.prices);
      ExpectPast(past, kShopShelves, model.shelves);
    }
    ASSERT_FALSE(HasFailure());
  }
  for (const auto& [write, number] : told) {
    EXPECT_EQ(Raw(stored[write]), Raw(number)) << write;
  }
  std::cout << placed << " of " << events.size() << " writes were placed\n";
  EXPECT_GT(placed, events.size() / 5);
  EXPECT_LT(placed, events.size() - events.size() / 20);
}

INSTANTIATE_TEST_SUITE_P(, PlacedSerialOrderTest, testing::Bool(), [](const auto& tested) {
  return tested.param ? "BehindPgBouncer" : "Directly";
});

}  // namespace
}  // namespace embedding
