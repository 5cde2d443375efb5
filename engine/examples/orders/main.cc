// A shop's orders and stock over HTTP. docs/library/orders.md explains it.

#include <atomic>
#include <iostream>
#include <sstream>

#include <boost/json/src.hpp>
#include <engine/past.h>

#include "routes.h"

namespace shop {
namespace {

const engine::EventLog kParked(9, "parked");
std::atomic<std::int64_t> mails = 0;

std::string MetricsOfShop() {
  return "# HELP shop_mails_total Mails sent.\n# TYPE shop_mails_total counter\n"
         "shop_mails_total " +
         std::to_string(mails) + "\n";
}

// A real shop would begin a span here, and end it in the function that it returns.
engine::CallEnd LogFailure(const engine::CallStart& call) {
  return [call](const absl::Status& status) {
    if (engine::HttpStatusOf(status) >= 500) {
      std::cerr << call.name << " [" << call.metadata.Get("request") << "] " << status << "\n";
    }
  };
}

// The outbox. A real shop would call its mail server and its warehouse here. Several threads run
// it, so it prints whole lines.
absl::Status Send(engine::Store& store, const engine::Record& event) {
  std::ostringstream out;
  if (event.stream == kOrders.id()) {
    HALO_ASSIGN_OR_RETURN(const Order order, store.Read(kOrders, event.key));
    HALO_ASSIGN_OR_RETURN(const Customer customer, store.Read(kCustomers, order.customer));
    HALO_ASSIGN_OR_RETURN(const auto* change, engine::DecodeFlat<fb::OrderEvent>(event));
    if (!customer.email.empty()) {  // An erased customer gets no mail.
      out << "mail to " << customer.email << ": order " << event.key
          << (PlacedOrder(*change) ? " is placed" : " is shipped") << "\n";
      ++mails;
    }
  } else {
    HALO_ASSIGN_OR_RETURN(const auto* change, engine::DecodeFlat<fb::StockEvent>(event));
    if (const fb::Sold* sold = change->change_as_Sold()) {
      out << "pack " << sold->count() << " " << event.key << " for order " << sold->order()->str()
          << "\n";
    }
  }
  std::cout << out.str() << std::flush;
  return std::cout ? absl::OkStatus() : absl::UnavailableError("the output is closed");
}

absl::StatusOr<std::unique_ptr<engine::Store>> OpenStore(const std::string& where) {
  std::vector<engine::Stream> streams = kStreams;
  streams.insert(streams.end(), {kParked, engine::Store::MetadataLog()});
  const engine::StoreOptions options = {.timeout = std::chrono::seconds(10), .on_call = LogFailure};
  return engine::Store::Open(where, streams, options);
}

absl::StatusOr<std::unique_ptr<engine::Job>> StartOutbox(engine::Store& store) {
  const auto send = [&store](const engine::Record& event, engine::Term& /*term*/) {
    return Send(store, event);
  };
  const engine::JobOptions options = {.park_after = 20, .parked = kParked, .parallel_keys = 32};
  return store.RunOutbox("send", {kOrders, kStock}, send, options);
}

absl::Status Serve(const std::string& where, const std::string& address) {
  return engine::beast::Run({
      .address = address,
      .open = [&] { return OpenStore(where); },
      .handler = engine::beast::JsonHandler(kRoutes, {{"request", "X-Request-Id"}}),
      .jobs = {StartOutbox},
      .metrics = MetricsOfShop,
      .on_ready = [](const auto& url) { (std::cout << "listening on " + url + "\n").flush(); },
  });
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
  engine::SetLogLevel(engine::Severity::kWarning);
  const absl::Status status =
      (command == "serve" ? shop::Serve : shop::PrintSales)(argv[2], argv[3]);
  if (!status.ok()) {
    std::cerr << status << "\n";
  }
  return status.ok() ? 0 : 1;
}
