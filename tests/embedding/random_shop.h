// The streams of random_shop.cc. Each event says what its write has seen, so a reader can tell
// whether it gets the writes in an order in which each was valid.

#pragma once

#include "engine/store.h"

namespace embedding {

// An event is `WRITE VERB ITEM VALUE`, where WRITE is the write's unique name.
//   open, cancel   in kShopOrders: the item's order was not open, or was
//   pay            in kShopLog: the order was open, and the item had the price VALUE
//   price, offer   in kShopLog: the same write puts VALUE into that table, or removes the item for
//   0
inline const engine::EventTable<int> kShopOrders(1, "orders", [](int count, const engine::Record&) {
  return count + 1;  // An order is open while this is odd.
});
inline const engine::EventLog kShopLog(2, "log");

inline int ShopNumber(const engine::Record& record) {
  return std::stoi(std::string(record.payload.view()));
}
// The first is purged, and the second compacted all the time.
inline const engine::StateTable<int> kShopPrices(3, "prices", ShopNumber);
inline const engine::StateTable<int> kShopOffers(4, "offers", ShopNumber,
                                                 std::chrono::milliseconds(1));

inline absl::StatusOr<std::unique_ptr<engine::Store>> OpenShop(const std::string& url) {
  return engine::Store::Open(url, {kShopOrders, kShopLog, kShopPrices, kShopOffers},
                             {.compaction_interval = std::chrono::milliseconds(5)});
}

}  // namespace embedding
