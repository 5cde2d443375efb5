// A small HTTP/1.1 server on Boost.Beast, for a service on a Store (engine/store.h) that has no
// other. It has no TLS. Only programs that include this header need Boost, 1.81 or newer.
// docs/library/orders.md shows it in use.

#pragma once

#include <atomic>
#include <charconv>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <memory>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <absl/cleanup/cleanup.h>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/strand.hpp>
#include <boost/asio/thread_pool.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/core/tcp_stream.hpp>
#include <boost/beast/http.hpp>

#include "engine/base/mutex.h"
#include "engine/http_status.h"
#include "engine/store.h"

namespace engine::beast::inline libhalo {

using Request = boost::beast::http::request<boost::beast::http::string_body>;
using Response = boost::beast::http::response<boost::beast::http::string_body>;
// The request lives until the coroutine has ended. If it throws, or returns an answer that HTTP
// forbids, the server logs that and answers with 500.
using Handler = std::function<boost::asio::awaitable<Response>(const Request&)>;
using StoreHandler = std::function<boost::asio::awaitable<Response>(Store&, const Request&)>;
// Returns your metrics in Prometheus' text format, which `GET /metrics` adds to the store's. It
// runs on the event loop, so it must not block.
using OwnMetrics = std::function<std::string()>;

inline Response Respond(unsigned status, const std::string& content_type, std::string body) {
  Response response(static_cast<boost::beast::http::status>(status), 11, std::move(body));
  response.set(boost::beast::http::field::content_type, content_type);
  return response;
}

// Listens on `IP:PORT`, such as `127.0.0.1:8080` or `[::1]:8080`. For the port 0 the system picks
// one, which local_endpoint() returns. Fails with kInvalidArgument, and with kUnavailable if the
// system refuses the address.
inline absl::StatusOr<boost::asio::ip::tcp::acceptor> Listen(
    const boost::asio::any_io_executor& executor, const std::string& address) {
  const std::size_t colon = address.rfind(':');
  const std::string digits = colon == std::string::npos ? "" : address.substr(colon + 1);
  std::uint16_t port = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), port);
  std::string host = address.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) {
    host = host.substr(1, host.size() - 2);
  }
  boost::system::error_code error;
  const auto ip = boost::asio::ip::make_address(host, error);
  if (error || std::to_string(port) != digits) {
    return absl::InvalidArgumentError(
        "the address must be IP:PORT, such as 127.0.0.1:8080 or [::1]:8080");
  }
  try {
    return boost::asio::ip::tcp::acceptor(executor, {ip, port});
  } catch (const boost::system::system_error& refusal) {
    return absl::UnavailableError("cannot listen on " + address + ": " + refusal.code().message());
  }
}

namespace internal {

namespace http = boost::beast::http;
inline constexpr auto kWithError = boost::asio::as_tuple(boost::asio::use_awaitable);
inline constexpr std::uint32_t kMaxHeaderBytes = 65'536;

// Thread-safe. It lets requests use the store from Open until Close, and counts them.
class Gate {
 public:
  // A request holds this until its answer is sent. It is null unless the gate is open.
  std::shared_ptr<const Store> Enter() {
    const MutexLock lock(mutex_);
    if (store_ == nullptr) {
      return nullptr;
    }
    ++requests_;
    return {store_, [this](const Store* /*store*/) { Leave(); }};
  }
  bool is_open() const {
    const MutexLock lock(mutex_);
    return store_ != nullptr;
  }

  // It does nothing after Close.
  void Open(const Store& store) {
    const MutexLock lock(mutex_);
    store_ = is_closed_ ? nullptr : &store;
  }
  void Close() {
    const MutexLock lock(mutex_);
    changed_.SignalAll();
    store_ = nullptr;
    is_closed_ = true;
  }

  void WaitUntilClosed() {
    const MutexLock lock(mutex_);
    while (store_ != nullptr) {
      changed_.Wait(mutex_);
    }
  }
  void WaitForRequests(Deadline deadline) {
    const MutexLock lock(mutex_);
    while (requests_ > 0 && changed_.WaitUntil(mutex_, deadline)) {
    }
  }

 private:
  void Leave() {
    const MutexLock lock(mutex_);
    if (--requests_ == 0 && store_ == nullptr) {
      changed_.SignalAll();
    }
  }

  mutable Mutex mutex_;
  CondVar changed_;
  const Store* store_ ABSL_GUARDED_BY(mutex_) = nullptr;
  bool is_closed_ ABSL_GUARDED_BY(mutex_) = false;
  std::size_t requests_ ABSL_GUARDED_BY(mutex_) = 0;
};

// Each connection has a copy.
struct Site {
  Handler handler;
  OwnMetrics metrics;
  std::size_t max_body_bytes;
  bool has_liveness_probe;
  std::shared_ptr<Gate> gate = std::make_shared<Gate>();
};

// Returns an empty text if the server can send the response.
inline std::string FaultOf(const Response& response) {
  const unsigned status = response.result_int();
  if (status < 200 || status > 599) {
    return "the answer has the status " + std::to_string(status);
  }
  if ((status == 204 || status == 304) && !response.body().empty()) {
    return "the answer has a body, which its status " + std::to_string(status) + " forbids";
  }
  for (const auto& field : response) {
    if (field.value().find_first_of("\r\n") != std::string::npos) {
      return "the answer's header " + std::string(field.name_string()) + " has a line break";
    }
  }
  return "";
}

inline std::string MetricsOf(const Store& store, const Site& site) {
  const std::string text = store.Metrics() + (site.metrics ? site.metrics() : "");
  return text.ends_with('\n') ? text : text + "\n";
}

// `store` is null while the gate is closed.
inline boost::asio::awaitable<Response> Answer(const Request& request, const Store* store,
                                               const Site& site) {
  const bool is_read = request.method() == http::verb::get || request.method() == http::verb::head;
  const auto path = request.target().substr(0, request.target().find('?'));
  if (is_read && path == "/healthz" && site.has_liveness_probe) {
    co_return Respond(200, "text/plain", "OK\n");
  }
  if (store == nullptr) {
    co_return Respond(503, "text/plain", "the service is starting or stopping\n");
  }
  if (is_read && path == "/readyz") {
    const absl::Status ready = store->Health().ready;
    co_return Respond(ready.ok() ? 200 : 503, "text/plain", ready.ToString() + "\n");
  }
  std::string fault;
  try {
    if (is_read && path == "/metrics") {
      co_return Respond(200, "text/plain; version=0.0.4", MetricsOf(*store, site));
    }
    Response response = co_await site.handler(request);
    fault = FaultOf(response);
    if (fault.empty()) {
      co_return response;
    }
  } catch (const std::exception& exception) {
    fault = exception.what();
  } catch (...) {
    fault = "it has thrown an exception of an unknown type";
  }
  LogFailedHandler(request.method_string(), path, fault);
  co_return Respond(500, "text/plain", "the handler has failed\n");
}

inline boost::asio::awaitable<boost::system::error_code> ReadRequest(
    boost::beast::tcp_stream& stream, boost::beast::flat_buffer& buffer,
    http::request_parser<http::string_body>& parser) {
  auto error = std::get<0>(co_await http::async_read_header(stream, buffer, parser, kWithError));
  if (error || parser.is_done()) {
    co_return error;
  }
  const Request& request = parser.get();
  if (request.version() == 11 &&
      boost::beast::iequals(request[http::field::expect], "100-continue")) {
    const auto go_on = boost::asio::buffer(std::string_view("HTTP/1.1 100 Continue\r\n\r\n"));
    co_await boost::asio::async_write(stream, go_on, boost::asio::use_awaitable);
  }
  co_return std::get<0>(co_await http::async_read(stream, buffer, parser, kWithError));
}

inline Response Refuse(const boost::system::error_code& error) {
  const unsigned status = error == http::error::header_limit ? 431 : 400;
  return Respond(error == http::error::body_limit ? 413 : status, "text/plain",
                 "cannot read the request: " + error.message() + "\n");
}

inline boost::asio::awaitable<void> Converse(boost::beast::tcp_stream stream, Site site) {
  boost::beast::flat_buffer buffer;
  for (bool goes_on = true; goes_on;) {
    http::request_parser<http::string_body> parser;
    parser.header_limit(kMaxHeaderBytes);
    parser.body_limit(site.max_body_bytes);
    stream.expires_after(std::chrono::minutes(1));
    const boost::system::error_code error = co_await ReadRequest(stream, buffer, parser);
    if (error && !parser.got_some()) {
      co_return;
    }
    const std::shared_ptr<const Store> store = site.gate->Enter();
    Response response;
    if (error) {
      response = Refuse(error);
    } else {
      response = co_await Answer(parser.get(), store.get(), site);
    }
    goes_on = !error && parser.keep_alive() && parser.get().version() == 11 && site.gate->is_open();
    response.keep_alive(goes_on);
    response.prepare_payload();
    if (parser.get().method() == http::verb::head) {
      response.body().clear();
    }
    stream.expires_after(std::chrono::minutes(1));
    co_await http::async_write(stream, response, boost::asio::use_awaitable);
  }
  // Closing with unread bytes would reset the connection, and the client might lose the answer.
  stream.socket().shutdown(boost::asio::socket_base::shutdown_send);
  stream.expires_after(std::chrono::seconds(1));
  for (boost::system::error_code error; !error;) {
    error = std::get<0>(co_await stream.async_read_some(buffer.prepare(4096), kWithError));
  }
}

inline boost::asio::awaitable<void> Accept(boost::asio::ip::tcp::acceptor& acceptor,
                                           const Site& site) {
  while (true) {
    const boost::asio::any_io_executor strand = boost::asio::make_strand(acceptor.get_executor());
    auto [error, socket] = co_await acceptor.async_accept(strand, kWithError);
    if (error) {  // The process may be out of descriptors.
      boost::asio::steady_timer pause(acceptor.get_executor(), std::chrono::milliseconds(100));
      co_await pause.async_wait(boost::asio::use_awaitable);
    } else {
      boost::beast::tcp_stream stream(std::move(socket));
      boost::asio::co_spawn(strand, Converse(std::move(stream), site), boost::asio::detached);
    }
  }
}

}  // namespace internal

// Serves until the acceptor's context stops, and `store` must live until then. It answers
// `GET /readyz` and `GET /metrics` from the store, and passes other requests to a copy of
// `handler`. It answers bad HTTP with 400, a longer body with 413, and headers over 64 KiB with
// 431. It closes a connection on which a request takes a minute to arrive.
inline boost::asio::awaitable<void> Serve(boost::asio::ip::tcp::acceptor acceptor,
                                          const Store& store, Handler handler,
                                          std::size_t max_body_bytes = 65'536,
                                          OwnMetrics metrics = nullptr) {
  const internal::Site site = {std::move(handler), std::move(metrics), max_body_bytes, false};
  site.gate->Open(store);
  co_await internal::Accept(acceptor, site);
}

// All that Run needs to know of a service.
struct Service {
  std::string address;  // As for Listen.
  std::function<absl::StatusOr<std::unique_ptr<Store>>()> open;
  // It runs on the one thread of the event loop, so it must not block.
  StoreHandler handler;
  // Each starts a job, such as an outbox.
  std::vector<std::function<absl::StatusOr<std::unique_ptr<Job>>(Store&)>> jobs = {};
  OwnMetrics metrics = {};
  // It runs once requests are served, and gets a URL such as `http://127.0.0.1:8080`.
  std::function<void(const std::string& url)> on_ready = {};
  std::size_t max_body_bytes = 65'536;
  // After a signal, the requests in flight can use the store for at most this long.
  Duration stop_store_after = std::chrono::seconds(1);
  // A request that has no answer this long after the signal loses its connection.
  Duration give_up_after = std::chrono::seconds(10);
};

// Runs a service until SIGINT or SIGTERM. It listens, opens the store, starts the jobs, and then
// serves as Serve does. It answers `GET /healthz` with 200 from the start, and all other requests
// with 503 while it starts or stops. It makes the process ignore SIGPIPE.
//
// After a signal it waits for the requests in flight, stops the store, sends the last answers, and
// destroys the jobs and the store. Store::Open cannot be stopped, so a signal during `open` ends
// the process at once, with the status 0. Fails as Listen, `open` or a job's start does. Requests
// that still wait for the store when it stops get 503 or 504. If the database is unreachable,
// stopping takes about two seconds.
inline absl::Status Run(const Service& service) {
  if (!service.open || !service.handler) {
    return absl::InvalidArgumentError("a service needs the functions `open` and `handler`");
  }
  std::signal(SIGPIPE, SIG_IGN);
  // These are destroyed in reverse order. The store's callbacks need the loop's queue to the end.
  boost::asio::thread_pool loop(1);
  HALO_ASSIGN_OR_RETURN(auto acceptor, Listen(loop.get_executor(), service.address));
  std::ostringstream url;
  url << "http://" << acceptor.local_endpoint();
  boost::asio::signal_set signals(loop, SIGINT, SIGTERM);
  std::unique_ptr<Store> store;
  std::atomic<bool> has_store = false;
  const internal::Site site = {
      [&](const Request& request) { return service.handler(*store, request); }, service.metrics,
      service.max_body_bytes, true};
  const absl::Cleanup stop_loop = [&] {
    loop.stop();
    loop.join();
    boost::system::error_code ignored;
    acceptor.close(ignored);
  };
  std::vector<std::unique_ptr<Job>> jobs;

  signals.async_wait([&](const boost::system::error_code& /*error*/, int /*signal*/) {
    site.gate->Close();
    if (!has_store) {
      std::fflush(nullptr);
      std::_Exit(EXIT_SUCCESS);
    }
  });
  boost::asio::co_spawn(loop, internal::Accept(acceptor, site), boost::asio::detached);
  HALO_ASSIGN_OR_RETURN(store, service.open());
  has_store = true;
  for (const auto& start : service.jobs) {
    HALO_ASSIGN_OR_RETURN(jobs.emplace_back(), start(*store));
  }
  site.gate->Open(*store);
  if (service.on_ready && site.gate->is_open()) {
    service.on_ready(url.str());
  }

  site.gate->WaitUntilClosed();
  const Deadline give_up = Deadline::After(service.give_up_after);
  site.gate->WaitForRequests(give_up.EarlierOf(Deadline::After(service.stop_store_after)));
  store->Stop();
  site.gate->WaitForRequests(give_up);
  return absl::OkStatus();
}

}  // namespace engine::beast::inline libhalo
