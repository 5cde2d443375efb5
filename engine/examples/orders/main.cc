// A shop's orders and stock over HTTP. docs/library/orders.md explains it.

#include <csignal>
#include <iostream>

#include <boost/asio/signal_set.hpp>
#include <boost/asio/thread_pool.hpp>
#include <boost/asio/use_future.hpp>
#include <boost/json/src.hpp>
#include <engine/beast.h>
#include <engine/http_status.h>
#include <engine/past.h>

#include "routes.h"

namespace shop {
namespace {

namespace asio = boost::asio;

Reply Route(const engine::beast::Request& request, Call call) {
  std::string path = request.target();
  if (const std::size_t query = path.find('?'); query != std::string::npos) {
    if (!path.substr(query).starts_with("?after=") || path.find('&') != std::string::npos) {
      co_return absl::InvalidArgumentError("the only query is ?after=ID");
    }
    HALO_CO_ASSIGN_OR_RETURN(call.after, Id(path.substr(query + 7)));
    path.resize(query);
  }
  if (const std::size_t slash = path.find('/', 1); slash != std::string::npos) {
    HALO_CO_ASSIGN_OR_RETURN(call.id,
                             Id(path.substr(slash + 1, path.find('/', slash + 1) - slash - 1)));
    path.replace(slash + 1, call.id.size(), "*");
  }
  const auto route = kRoutes.find(std::string(request.method_string()) + " " + path);
  if (route == kRoutes.end()) {
    co_return absl::NotFoundError("there is no such route");
  }
  json::error_code error;
  const json::value body = json::parse(request.body().empty() ? "{}" : request.body(), error);
  if (!body.is_object()) {
    co_return absl::InvalidArgumentError("the body must be a JSON object");
  }
  call.body = body.as_object();
  call.once.retry_key = request["Idempotency-Key"];
  call.once.request = route->first + " " + call.id + " " + request.body();
  co_return co_await route->second(call);
}

// The outbox. A real shop would call its mail server and its warehouse here.
absl::Status Send(engine::Store& store, const engine::Record& event) {
  if (event.stream == kOrders.id()) {
    HALO_ASSIGN_OR_RETURN(const Order order, store.Read(kOrders, event.key));
    HALO_ASSIGN_OR_RETURN(const Customer customer, store.Read(kCustomers, order.customer));
    HALO_ASSIGN_OR_RETURN(const auto* change, engine::DecodeFlat<fb::OrderEvent>(event));
    if (!customer.email.empty()) {  // An erased customer gets no mail.
      std::cout << "mail to " << customer.email << ": order " << event.key
                << (PlacedOrder(*change) ? " is placed" : " is shipped") << "\n";
    }
  } else {
    HALO_ASSIGN_OR_RETURN(const auto* change, engine::DecodeFlat<fb::StockEvent>(event));
    if (const fb::Sold* sold = change->change_as_Sold()) {
      std::cout << "pack " << sold->count() << " " << event.key << " for order "
                << sold->order()->str() << "\n";
    }
  }
  return std::cout.flush() ? absl::OkStatus() : absl::UnavailableError("the output is closed");
}

absl::Status Serve(const std::string& where, const std::string& address) {
  asio::thread_pool loop(1);  // It comes first, because the store must end before it.
  HALO_ASSIGN_OR_RETURN(auto acceptor, engine::beast::Listen(loop.get_executor(), address));
  const engine::StoreOptions options = {.timeout = std::chrono::seconds(10)};
  HALO_ASSIGN_OR_RETURN(const auto store, engine::Store::Open(where, kStreams, options));
  asio::signal_set signals(loop, SIGINT, SIGTERM);
  std::cout << "listening on http://" << acceptor.local_endpoint() << "\n" << std::flush;

  const auto send = [&](const engine::Record& event, engine::Term& /*term*/) {
    return Send(*store, event);
  };
  HALO_ASSIGN_OR_RETURN(const auto outbox, store->RunOutbox("send", {kOrders, kStock}, send));

  const auto answer = [&](const auto& request) -> asio::awaitable<engine::beast::Response> {
    const Call call = {.store = *store};
    const absl::StatusOr<json::object> reply = co_await Route(request, call);
    const json::object error = {{"error", std::string(reply.status().message())}};
    co_return engine::beast::Respond(engine::HttpStatusOf(reply.status()), "application/json",
                                     json::serialize(reply.value_or(error)) + "\n");
  };
  asio::co_spawn(loop, engine::beast::Serve(std::move(acceptor), *store, answer), asio::detached);

  signals.async_wait(asio::use_future).wait();
  store->Stop();  // It ends the calls that wait, also while the database is away.
  asio::steady_timer last_answers(loop, std::chrono::milliseconds(100));
  last_answers.async_wait([&loop](auto) { loop.stop(); });
  loop.join();
  return absl::OkStatus();
}

absl::Status PrintSales(const std::string& where, const std::string& time) {
  const std::optional<engine::Timestamp> point = engine::ParseTimestamp(time);
  if (!point) {
    return absl::InvalidArgumentError("the time must be like 2027-01-31T18:00:00Z");
  }
  HALO_ASSIGN_OR_RETURN(const auto past, engine::PastStore::Open(where, kStreams, *point));
  return past.Read([](const engine::Reader& state) { std::cout << SalesByDay(state) << "\n"; });
}

}  // namespace
}  // namespace shop

int main(int argc, char** argv) {
  const std::string_view command = argc == 4 ? argv[1] : "";
  if (command != "serve" && command != "sales") {
    std::cerr << "usage: orders serve STORE IP:PORT\n"
                 "       orders sales STORE TIME\n"
                 "STORE is a directory or the URL of a Postgres.\n";
    return 2;
  }
  std::signal(SIGPIPE, SIG_IGN);  // A closed output must fail the outbox, not end the process.
  engine::SetLogLevel(engine::Severity::kWarning);
  const absl::Status status =
      (command == "serve" ? shop::Serve : shop::PrintSales)(argv[2], argv[3]);
  if (!status.ok()) {
    std::cerr << status << "\n";
  }
  return status.ok() ? 0 : 1;
}
