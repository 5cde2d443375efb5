// Three processes write at random while tables are compacted and purged. A subscriber replays their
// writes one by one, and that replay is the model for every past state.

#include <sstream>

#include <gmock/gmock.h>

#include "engine/past.h"
#include "tests/embedding/random_shop.h"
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
    Rows orders, prices, offers;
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
      std::istringstream lines(process->Stdout());
      std::uint64_t tx = 0;
      for (std::string write; lines >> write >> tx;) {
        numbers[write] = engine::Tx{tx};
      }
    }
    return numbers;
  }

  // Applies an event to the model, in which its write must be valid. Returns the write's name.
  std::string Replay(const engine::Record& event) {
    std::string write;
    std::string verb;
    std::string item;
    int value = 0;
    std::istringstream(std::string(event.payload.view())) >> write >> verb >> item >> value;
    const auto row_of = [&](const Rows& rows) { return rows.contains(item) ? rows.at(item) : 0; };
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

  const std::string url = support::SharedCluster().CreateDatabase("serial").value();
  support::SeededRandom random;
  Shop model;
  Rows compared;
  Rows removed;
};

TEST_F(SerialOrderTest, SubscribersAndPastStatesFollowOneSerialOrderOfTheWrites) {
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

}  // namespace
}  // namespace embedding
