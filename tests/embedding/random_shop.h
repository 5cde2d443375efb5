// The streams of random_shop.cc. Each event says what its write has seen, so a reader can tell
// whether it gets the writes in an order in which each was valid.

#pragma once

#include <sstream>

#include "engine/store.h"

// A second executable sets this, and so has other code under the names of the read models.
#ifndef HALO_SHOP_RELEASE
#define HALO_SHOP_RELEASE "1"
#endif

namespace embedding {

// An event is `WRITE VERB ITEM VALUE`, where WRITE is the write's unique name.
//   open, cancel   in kShopOrders: the item's order was not open, or was
//   pay            in kShopLog: the order was open, and the item had the price VALUE
//   price, offer   in kShopLog: the same write puts VALUE into that table, or removes the item for
//   0
//   shelve, full   in kShopLog: no item was on the shelf VALUE and this one moves there, or one was
//   tally          in kShopLog: the item had VALUE tallies before
struct ShopEvent {
  explicit ShopEvent(std::string_view payload) {
    std::istringstream(std::string(payload)) >> write >> verb >> item >> value;
  }

  std::string write;
  std::string verb;
  std::string item;
  int value = 0;
};

inline int ShopCount(int count, std::string_view /*event*/) {
  return count + 1;
}
// An order is open while its count is odd.
inline const engine::EventTable<int> kShopOrders(1, "orders", ShopCount);
inline const engine::EventLog kShopLog(2, "log");

inline int ShopNumber(std::string_view payload) {
  return std::stoi(std::string(payload));
}
// The first is purged, and the second compacted all the time.
inline const engine::StateTable<int> kShopPrices(3, "prices", ShopNumber);
inline const engine::StateTable<int> kShopOffers(4, "offers", ShopNumber,
                                                 std::chrono::milliseconds(1));
inline const engine::StateTable<int> kShopShelves(5, "shelves", ShopNumber);

inline std::string ShopKey(const std::string& text) {
  return HALO_SHOP_RELEASE "/" + text;
}
inline const engine::Index<int> kShopByShelf(kShopShelves, "by-shelf", [](int shelf) {
  return ShopKey(std::to_string(shelf));
});
inline const engine::DerivedTable<int> kShopTallies(
    kShopLog, "tallies",
    [](std::string_view payload) {
      const ShopEvent event(payload);
      return event.verb == "tally" ? ShopKey(event.item) : "";
    },
    ShopCount);

inline absl::StatusOr<std::unique_ptr<engine::Store>> OpenShop(const std::string& url) {
  return engine::Store::Open(
      url,
      {kShopOrders, kShopLog, kShopPrices, kShopOffers, kShopShelves, kShopByShelf, kShopTallies},
      {.compaction_interval = std::chrono::milliseconds(5)});
}

}  // namespace embedding
