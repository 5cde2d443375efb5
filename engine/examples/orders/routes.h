// The shop's routes. Each checks its input, calls the store, and returns JSON or an error.

#pragma once

#include <engine/json_api.h>

#include "shop.h"

namespace shop {

namespace json = boost::json;
using engine::beast::Call;
using engine::beast::NewId;
using engine::beast::Reply;

inline Reply PostCustomer(const Call& call) {
  Customer customer;
  HALO_CO_ASSIGN_OR_RETURN(customer.name, call.Text("name", 254));
  HALO_CO_ASSIGN_OR_RETURN(customer.email, call.Text("email", 254));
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
  const auto forget = [&](const engine::Reader& state) { return Forget(state, call["id"]); };
  HALO_CO_RETURN_IF_ERROR((co_await engine::asio::Write(call.store, forget, call.once)).status());
  HALO_CO_RETURN_IF_ERROR(co_await engine::asio::Purge(call.store, kCustomers));
  co_return json::object{{"erased", call["id"]}};
}

inline Reply PostStock(const Call& call) {
  HALO_CO_ASSIGN_OR_RETURN(const int count, call.Number("count", 1, 100'000));
  HALO_CO_ASSIGN_OR_RETURN(const int cents, call.Number("cents", 1, 100'000));
  const auto add = [&](const engine::Reader& state) {
    return Deliver(state, call["id"], count, cents);
  };
  HALO_CO_ASSIGN_OR_RETURN(auto sum, co_await engine::asio::Execute(call.store, add, call.once));
  co_return json::object{{"count", sum}, {"cents", cents}};
}

inline Reply GetStock(const Call& call) {
  const auto read = [&](const engine::Reader& state) { return state.Get(kStock, call["id"]); };
  HALO_CO_ASSIGN_OR_RETURN(const Stock stock, co_await engine::asio::Read(call.store, read));
  co_return json::object{{"count", stock.count}, {"cents", stock.cents}};
}

inline Reply PostOrder(const Call& call) {
  if (call.body.empty() || call.body.size() > 100) {
    co_return absl::InvalidArgumentError("an order must have 1 to 100 articles");
  }
  Items items;
  for (const auto& member : call.body) {
    HALO_CO_ASSIGN_OR_RETURN(items[member.key()], call.Number(member.key(), 1, 100'000));
  }
  // The time is no part of `call.once`, so a retry on the next day still gets the first result.
  const engine::Timestamp now = engine::SystemClock().Now();
  const auto place = [&, id = NewId()](const engine::Reader& state) {
    return Place(state, id, call["id"], items, now);
  };
  HALO_CO_ASSIGN_OR_RETURN(auto id, co_await engine::asio::Execute(call.store, place, call.once));
  co_return json::object{{"id", id}};
}

// Returns the customer with a page of orders, the newest first.
inline Reply GetCustomer(const Call& call) {
  const auto read = [&](const engine::Reader& state) -> absl::StatusOr<json::object> {
    const Customer* customer = state.Find(kCustomers, call["id"]);
    if (customer == nullptr) {
      return absl::NotFoundError("there is no such customer");
    }
    json::array orders;
    const engine::Range page = {.after = call["after"], .limit = 20, .descending = true};
    state.Scan(kByCustomer, call["id"], page, [&](std::string_view id, const Order& order) {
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
  const auto ship = [&](const engine::Reader& state) { return Ship(state, call["id"]); };
  HALO_CO_RETURN_IF_ERROR((co_await engine::asio::Write(call.store, ship, call.once)).status());
  co_return json::object{{"shipped", call["id"]}};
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

inline const std::vector<engine::beast::Route> kRoutes = {
    {"POST /customers", PostCustomer},
    {"GET /customers/{id}?after", GetCustomer},
    {"DELETE /customers/{id}", DeleteCustomer},
    {"POST /customers/{id}/orders", PostOrder},
    {"POST /orders/{id}/shipment", PostShipment},
    {"POST /stock/{id}", PostStock},
    {"GET /stock/{id}", GetStock},
    {"GET /sales", GetSales},
};

}  // namespace shop
