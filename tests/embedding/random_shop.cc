// Makes random writes with many calls in flight, and prints `WRITE TX` for each that committed.
//
// usage: random_shop DATABASE_URL SEED [purge | endless]
//
// With `endless` it writes to more items with fewer calls, so that most writes can be placed, and
// goes on until it is killed. It prints the TX 0 for a write that has surely failed.

#include "tests/embedding/random_shop.h"

#include <iostream>
#include <random>
#include <semaphore>

#include "engine/base/thread.h"

namespace embedding {
namespace {

constexpr int kShopWrites = 60;
constexpr int kShopCallsInFlight = 12;

engine::Changes DecideAtRandom(const std::string& write, std::uint64_t dice, std::uint64_t items,
                               const engine::Reader& state) {
  const std::string item = "item" + std::to_string(dice / 100 % items);
  const auto event = [&](const std::string& verb, int value) {
    return write + " " + verb + " " + item + " " + std::to_string(value);
  };
  if (const std::uint64_t rare = dice / 100'000 % 16; rare == 0) {
    return {kShopLog.Append(event("tally", state.Get(kShopTallies, ShopKey(item))))};
  } else if (rare == 1) {
    const int shelf = static_cast<int>(dice % (2 * items));
    if (state.Find(kShopByShelf, ShopKey(std::to_string(shelf))) != nullptr) {
      return {kShopLog.Append(event("full", shelf))};
    }
    return {kShopShelves.Put(item, std::to_string(shelf)), kShopLog.Append(event("shelve", shelf))};
  } else if (rare == 2) {
    state.now();  // This pins the write.
  }
  const bool is_open = state.Get(kShopOrders, item) % 2 == 1;
  if (const std::uint64_t kind = dice % 10; kind < 2) {
    const engine::StateTable<int>& table = kind == 0 ? kShopPrices : kShopOffers;
    const int value = static_cast<int>(dice / 10 % 5);
    return {value == 0 ? table.Remove(item) : table.Put(item, std::to_string(value)),
            kShopLog.Append(event(kind == 0 ? "price" : "offer", value))};
  } else if (kind < 7 && is_open) {
    return {kShopLog.Append(event("pay", state.Get(kShopPrices, item)))};
  }
  return {kShopOrders.Append(item, event(is_open ? "cancel" : "open", 0))};
}

absl::Status RunShop(const std::string& url, std::uint64_t seed, bool purges) {
  ASSIGN_OR_RETURN(const auto store, OpenShop(url));
  std::mt19937_64 random(seed);
  std::counting_semaphore<> places(kShopCallsInFlight);
  absl::Status written;
  absl::Status purged;
  engine::Thread purge;
  for (int i = 0; i < kShopWrites + kShopCallsInFlight; ++i) {
    places.acquire();
    if (purges && i == kShopWrites / 3) {
      purge = engine::Thread("purge", [&] { purged = store->Purge(kShopPrices); });
    }
    if (i < kShopWrites) {
      const std::string write = std::to_string(seed) + "/" + std::to_string(i);
      store->WriteAsync(std::bind_front(DecideAtRandom, write, random(), 4), {},
                        [&, write](const absl::StatusOr<engine::WriteResult>& result) {
                          written.Update(result.status());
                          std::cout << write << " "
                                    << Raw(result.value_or(engine::WriteResult()).tx) << "\n";
                          places.release();
                        });
    }
  }
  purge.Join();
  store->Stop();
  return written.ok() ? purged : written;
}

void WriteForEver(engine::Store& store, std::uint64_t seed) {
  std::mt19937_64 random(seed);
  for (int i = 0;; ++i) {
    const std::string write = std::to_string(seed) + "/" + std::to_string(i);
    engine::WriteOptions options;
    if (const std::uint64_t dice = random() % 16; dice == 0) {
      options.audit = {.actor = "shop", .action = "write"};
    } else if (dice < 4) {
      options.retry_key = options.request = write;
    }
    const auto result = store.Write(std::bind_front(DecideAtRandom, write, random(), 24), options);
    if (!absl::IsUnknown(result.status())) {
      const std::uint64_t tx = Raw(result.value_or(engine::WriteResult()).tx);
      std::cout << write + " " + std::to_string(tx) + "\n" << std::flush;
    }
  }
}

absl::Status RunEndlessShop(const std::string& url, std::uint64_t seed) {
  ASSIGN_OR_RETURN(const auto store, OpenShop(url));
  const engine::Thread second("writer", [&] { WriteForEver(*store, ~seed); });
  WriteForEver(*store, seed);
  return absl::OkStatus();
}

absl::Status RunShopWith(const std::vector<std::string>& arguments) {
  if (arguments.size() < 2) {
    return absl::InvalidArgumentError("usage: random_shop DATABASE_URL SEED [purge | endless]");
  }
  const std::uint64_t seed = std::stoull(arguments[1]);
  return arguments.back() == "endless" ? RunEndlessShop(arguments[0], seed)
                                       : RunShop(arguments[0], seed, arguments.back() == "purge");
}

}  // namespace
}  // namespace embedding

int main(int argc, char** argv) {
  const absl::Status status = embedding::RunShopWith({argv + 1, argv + argc});
  if (!status.ok()) {
    std::cerr << status << "\n";
  }
  return status.ok() ? 0 : 1;
}
