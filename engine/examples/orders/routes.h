// The shop's routes. Each checks its input, calls the store, and returns JSON or an error.

#pragma once

#include <boost/json.hpp>
#include <engine/asio.h>
#include <engine/base/random.h>

#include "shop.h"

namespace shop {

namespace json = boost::json;

struct Call {
  engine::Store& store;
  std::string id = {};     // It stands for the `*` of the route.
  std::string after = {};  // The query's `after`.
  json::object body = {};
  engine::WriteOptions once = {};  // It has the header Idempotency-Key.
};
using Reply = boost::asio::awaitable<absl::StatusOr<json::object>>;

inline absl::StatusOr<std::string> Id(std::string_view text) {
  if (text.empty() || text.size() > 64 ||
      text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") != std::string_view::npos) {
    return absl::InvalidArgumentError("an id must have 1 to 64 small letters, digits or dashes");
  }
  return std::string(text);
}

// These ids sort by their time, so a customer's orders do.
inline std::string NewId() {
  return engine::NewUuidV7(engine::SystemClock().Now(), engine::SystemRandom());
}

inline absl::StatusOr<std::string> Text(const json::object& object, const std::string& name) {
  const json::string* text = object.contains(name) ? object.at(name).if_string() : nullptr;
  if (text == nullptr || text->empty() || text->size() > 254 ||
      std::ranges::any_of(*text, [](unsigned char c) { return c < ' '; })) {
    return absl::InvalidArgumentError(name + " must be one line of text, of 1 to 254 bytes");
  }
  return std::string(*text);
}

inline absl::StatusOr<int> Number(const json::object& object, const std::string& name) {
  const std::int64_t* number = object.contains(name) ? object.at(name).if_int64() : nullptr;
  if (number == nullptr || *number < 1 || *number > 100'000) {
    return absl::InvalidArgumentError(name + " must be a whole number from 1 to 100000");
  }
  return static_cast<int>(*number);
}

inline Reply PostCustomer(const Call& call) {
  Customer customer;
  HALO_CO_ASSIGN_OR_RETURN(customer.name, Text(call.body, "name"));
  HALO_CO_ASSIGN_OR_RETURN(customer.email, Text(call.body, "email"));
  if (customer.email.find('@') == std::string::npos ||
      customer.email.find(' ') != std::string::npos) {
    co_return absl::InvalidArgumentError("email must have an @ and no blank");
  }
  const auto add = [&, id = NewId()](const engine::Reader&) { return Register(id, customer); };
  HALO_CO_ASSIGN_OR_RETURN(auto id, co_await engine::asio::Execute(call.store, add, call.once));
  co_return json::object{{"id", id}};
}

// It also succeeds for a missing customer, so that a client can repeat it until the purge is done.
inline Reply DeleteCustomer(const Call& call) {
  const auto forget = [&](const engine::Reader& state) { return Forget(state, call.id); };
  HALO_CO_RETURN_IF_ERROR((co_await engine::asio::Write(call.store, forget)).status());
  HALO_CO_RETURN_IF_ERROR(co_await engine::asio::Purge(call.store, kCustomers));
  co_return json::object{{"erased", call.id}};
}

inline Reply PostStock(const Call& call) {
  HALO_CO_ASSIGN_OR_RETURN(const int count, Number(call.body, "count"));
  HALO_CO_ASSIGN_OR_RETURN(const int cents, Number(call.body, "cents"));
  const auto add = [&](const engine::Reader& state) {
    return Deliver(state, call.id, count, cents);
  };
  HALO_CO_ASSIGN_OR_RETURN(auto sum, co_await engine::asio::Execute(call.store, add, call.once));
  co_return json::object{{"count", sum}, {"cents", cents}};
}

inline Reply GetStock(const Call& call) {
  const auto read = [&](const engine::Reader& state) { return state.Get(kStock, call.id); };
  HALO_CO_ASSIGN_OR_RETURN(const Stock stock, co_await engine::asio::Read(call.store, read));
  co_return json::object{{"count", stock.count}, {"cents", stock.cents}};
}

inline Reply PostOrder(const Call& call) {
  if (call.body.empty() || call.body.size() > 100) {
    co_return absl::InvalidArgumentError("an order must have 1 to 100 articles");
  }
  Items items;
  for (const auto& member : call.body) {
    HALO_CO_ASSIGN_OR_RETURN(const std::string article, Id(member.key()));
    HALO_CO_ASSIGN_OR_RETURN(items[article], Number(call.body, article));
  }
  // The time is no part of `call.once`, so a retry on the next day still gets the first result.
  const engine::Timestamp now = engine::SystemClock().Now();
  const auto place = [&, id = NewId()](const engine::Reader& state) {
    return Place(state, id, call.id, items, now);
  };
  HALO_CO_ASSIGN_OR_RETURN(auto id, co_await engine::asio::Execute(call.store, place, call.once));
  co_return json::object{{"id", id}};
}

// Returns the customer with a page of orders, the newest first.
inline Reply GetCustomer(const Call& call) {
  const auto read = [&](const engine::Reader& state) -> absl::StatusOr<json::object> {
    const Customer* customer = state.Find(kCustomers, call.id);
    if (customer == nullptr) {
      return absl::NotFoundError("there is no such customer");
    }
    json::array orders;
    const engine::Range page = {.after = call.after, .limit = 20, .descending = true};
    state.Scan(kByCustomer, call.id, page, [&](std::string_view id, const Order& order) {
      orders.push_back(json::object{{"id", id},
                                    {"items", json::value_from(order.items)},
                                    {"cents", order.cents},
                                    {"shipped", order.is_shipped}});
    });
    return json::object{{"name", customer->name}, {"email", customer->email}, {"orders", orders}};
  };
  co_return co_await engine::asio::Read(call.store, read);
}

inline Reply PostShipment(const Call& call) {
  const auto ship = [&](const engine::Reader& state) { return Ship(state, call.id); };
  HALO_CO_RETURN_IF_ERROR((co_await engine::asio::Write(call.store, ship, call.once)).status());
  co_return json::object{{"shipped", call.id}};
}

// Returns the last 31 days that had sales. It reads the present state as well as a past one.
inline json::object SalesByDay(const engine::Reader& state) {
  json::object days;
  engine::Range newest = {.limit = 1, .descending = true};
  while (days.size() < 31) {
    std::string day;
    state.Scan(kSalesByDay, newest,
               [&](std::string_view key, Sales) { day = key.substr(0, key.find('/')); });
    if (day.empty()) {
      break;
    }
    Sales sum;
    state.ForEach(kSalesByDay, day + "/", [&](std::string_view, Sales sales) {
      sum = {sum.orders + sales.orders, sum.cents + sales.cents};
    });
    days[day] = {{"orders", sum.orders}, {"cents", sum.cents}};
    newest.after = day;  // It sorts before all keys of that day.
  }
  return days;
}

inline Reply GetSales(const Call& call) {
  co_return co_await engine::asio::Read(call.store, SalesByDay);
}

inline const std::map<std::string, Reply (*)(const Call&)> kRoutes = {
    {"POST /customers", PostCustomer},
    {"GET /customers/*", GetCustomer},
    {"DELETE /customers/*", DeleteCustomer},
    {"POST /customers/*/orders", PostOrder},
    {"POST /orders/*/shipment", PostShipment},
    {"POST /stock/*", PostStock},
    {"GET /stock/*", GetStock},
    {"GET /sales", GetSales},
};

}  // namespace shop
