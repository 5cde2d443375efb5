// Makes random writes with many calls in flight, and prints `WRITE TX` for each that committed.
//
// usage: random_shop DATABASE_URL SEED [purge]

#include "tests/embedding/random_shop.h"

#include <iostream>
#include <random>
#include <semaphore>

#include "engine/base/thread.h"

namespace embedding {
namespace {

constexpr int kShopWrites = 60;
constexpr int kShopCallsInFlight = 12;

engine::Changes DecideAtRandom(const std::string& write, std::uint64_t dice,
                               const engine::Reader& state) {
  const std::string item = "item" + std::to_string(dice / 100 % 4);
  const auto event = [&](const std::string& verb, int value) {
    return write + " " + verb + " " + item + " " + std::to_string(value);
  };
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
      store->WriteAsync(std::bind_front(DecideAtRandom, write, random()), {},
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

}  // namespace
}  // namespace embedding

int main(int argc, char** argv) {
  const absl::Status status =
      argc < 3 ? absl::InvalidArgumentError("usage: random_shop DATABASE_URL SEED [purge]")
               : embedding::RunShop(argv[1], std::stoull(argv[2]), argc > 3);
  if (!status.ok()) {
    std::cerr << status << "\n";
  }
  return status.ok() ? 0 : 1;
}
