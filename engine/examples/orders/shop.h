// The shop's tables, and the decisions that change them. Nothing here knows of HTTP or threads.

#pragma once

#include <map>

#include <boost/algorithm/string/case_conv.hpp>
#include <engine/flat.h>
#include <engine/store.h>

#include "orders_generated.h"

namespace shop {

using Items = std::map<std::string, int>;  // How many of each article.

struct Order {
  std::string customer;
  Items items;
  std::int64_t cents = 0;
  std::string day = {};  // It is empty if the event has none.
  bool is_shipped = false;
};
using Stock = fb::StockT;
using Customer = fb::CustomerT;
struct Sales {
  std::int64_t orders = 0;
  std::int64_t cents = 0;
};

// Returns the order that an event places. Only this function knows that there are two versions.
inline std::optional<Order> PlacedOrder(const fb::OrderEvent& event) {
  if (const auto* old = event.change_as_PlacedV1()) {
    return Order{old->customer()->str(), {{old->article()->str(), old->count()}}, old->cents()};
  }
  if (const auto* placed = event.change_as_Placed()) {
    Items items;
    for (const fb::Line* line : *placed->lines()) {
      items[line->article()->str()] = line->count();
    }
    return Order{placed->customer()->str(), items, placed->cents(),
                 flatbuffers::GetString(placed->day())};
  }
  return std::nullopt;
}

inline absl::StatusOr<Order> EvolveOrder(Order order, const fb::OrderEvent& event) {
  if (const std::optional<Order> placed = PlacedOrder(event)) {
    return *placed;
  }
  if (event.change_as_Shipped() != nullptr) {
    order.is_shipped = true;
    return order;
  }
  return absl::UnimplementedError("this release does not know the event");
}

inline absl::StatusOr<Stock> EvolveStock(Stock stock, const fb::StockEvent& event) {
  if (const auto* delivered = event.change_as_Delivered()) {
    return Stock{{}, stock.count + delivered->count(), delivered->cents()};
  }
  if (const auto* sold = event.change_as_Sold()) {
    return Stock{{}, stock.count - sold->count(), stock.cents};
  }
  return absl::UnimplementedError("this release does not know the event");
}

inline std::string DayOf(engine::Timestamp time) {
  return engine::FormatTimestamp(time).substr(0, 10);
}

// Returns DAY/CUSTOMER. If a day had only one row, all of its orders would conflict there.
inline std::string SalesKey(const fb::OrderEvent& event, const engine::Record& record) {
  const std::optional<Order> order = PlacedOrder(event);
  if (!order) {
    return "";
  }
  return (order->day.empty() ? DayOf(record.at) : order->day) + "/" + order->customer;
}

inline Sales AddSale(Sales sales, const fb::OrderEvent& event) {
  return {sales.orders + 1, sales.cents + PlacedOrder(event)->cents};
}

inline const engine::FlatTable<Order, fb::OrderEvent> kOrders(1, "orders", EvolveOrder);
inline const engine::FlatTable<Stock, fb::StockEvent> kStock(2, "stock", EvolveStock,
                                                             engine::FlatCodec<Stock>());
inline const engine::FlatStateTable<Customer> kCustomers(3, "customers");

inline const engine::UniqueIndex<Customer> kByEmail(kCustomers, "by-email", &Customer::email);
inline const engine::Index<Order> kByCustomer(kOrders, "by-customer", &Order::customer);
inline const engine::Index<Order> kOpenByCustomer(kOrders, "open", [](const Order& order) {
  return order.is_shipped ? "" : order.customer;
});
// Placeable promises that no key of a new event depends on the record's time. That holds because
// Place gives each order its day. SalesKey reads the time only of old events, where it is final.
inline const engine::DerivedTable<Sales> kSalesByDay(kOrders, "sales-by-day",
                                                     engine::Placeable(SalesKey), AddSale);

inline const std::vector<engine::Stream> kStreams = {
    kOrders, kStock, kCustomers, kByEmail, kByCustomer, kOpenByCustomer, kSalesByDay};

inline constexpr std::size_t kMaxOpenOrders = 10;

// It needs no check, because kByEmail refuses an address that another customer has.
inline engine::Outcome<std::string> Register(const std::string& id, Customer customer) {
  boost::algorithm::to_lower(customer.email);
  return {{kCustomers.Put(id, customer)}, id};
}

inline engine::Decision Forget(const engine::Reader& state, const std::string& customer) {
  if (state.Count(kOpenByCustomer, customer) > 0) {
    return absl::FailedPreconditionError("the customer has open orders");
  }
  return engine::Changes{kCustomers.Remove(customer)};
}

// Its result is the new count.
inline engine::Outcome<std::int64_t> Deliver(const engine::Reader& state,
                                             const std::string& article, int count, int cents) {
  const fb::DeliveredT delivered = {{}, count, cents};
  return {{kStock.Append(article, delivered)}, state.Get(kStock, article).count + count};
}

inline absl::StatusOr<engine::Outcome<std::string>> Place(const engine::Reader& state,
                                                          const std::string& id,
                                                          const std::string& customer,
                                                          const Items& items,
                                                          engine::Timestamp now) {
  if (state.Find(kCustomers, customer) == nullptr) {
    return absl::NotFoundError("there is no such customer");
  }
  if (state.Count(kOpenByCustomer, customer) >= kMaxOpenOrders) {
    return absl::FailedPreconditionError("the customer has too many open orders");
  }
  engine::Changes changes;
  fb::PlacedT placed;
  placed.customer = customer;
  placed.day = DayOf(now);
  for (const auto& [article, count] : items) {
    const Stock stock = state.Get(kStock, article);
    if (stock.count < count) {
      return absl::FailedPreconditionError("there is not enough " + article);
    }
    changes.push_back(kStock.Append(article, fb::SoldT{{}, count, id}));
    placed.lines.emplace_back(new fb::LineT{{}, article, count});
    placed.cents += count * stock.cents;
  }
  changes.push_back(kOrders.Append(id, std::move(placed)));
  return {{changes, id}};
}

inline engine::Decision Ship(const engine::Reader& state, const std::string& id) {
  const Order* order = state.Find(kOrders, id);
  if (order == nullptr) {
    return absl::NotFoundError("there is no such order");
  }
  if (order->is_shipped) {
    return absl::FailedPreconditionError("the order has been shipped");
  }
  return engine::Changes{kOrders.Append(id, fb::ShippedT())};
}

}  // namespace shop
