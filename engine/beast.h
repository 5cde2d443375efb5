// A small HTTP/1.1 server on Boost.Beast, for a service on a Store (engine/store.h) that has no
// other. It has no TLS. Only programs that include this header need Boost, 1.81 or newer.
// docs/library/orders.md shows it in use.

#pragma once

#include <charconv>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/strand.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/core/tcp_stream.hpp>
#include <boost/beast/http.hpp>

#include "engine/http_status.h"
#include "engine/store.h"

namespace engine::beast::inline libhalo {

using Request = boost::beast::http::request<boost::beast::http::string_body>;
using Response = boost::beast::http::response<boost::beast::http::string_body>;
// The request lives until the coroutine has ended. If it throws, or returns an answer that HTTP
// forbids, the server logs that and answers with 500.
using Handler = std::function<boost::asio::awaitable<Response>(const Request&)>;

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

inline boost::asio::awaitable<Response> Answer(const Request& request, const Store& store,
                                               const Handler& handler) {
  const bool is_read = request.method() == http::verb::get || request.method() == http::verb::head;
  const auto path = request.target().substr(0, request.target().find('?'));
  if (is_read && path == "/readyz") {
    const absl::Status ready = store.Health().ready;
    co_return Respond(ready.ok() ? 200 : 503, "text/plain", ready.ToString() + "\n");
  }
  if (is_read && path == "/metrics") {
    co_return Respond(200, "text/plain; version=0.0.4", store.Metrics());
  }
  std::string fault;
  try {
    Response response = co_await handler(request);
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

inline boost::asio::awaitable<void> Converse(boost::beast::tcp_stream stream, const Store& store,
                                             Handler handler, std::size_t max_body_bytes) {
  boost::beast::flat_buffer buffer;
  for (bool goes_on = true; goes_on;) {
    http::request_parser<http::string_body> parser;
    parser.header_limit(kMaxHeaderBytes);
    parser.body_limit(max_body_bytes);
    stream.expires_after(std::chrono::minutes(1));
    const boost::system::error_code error = co_await ReadRequest(stream, buffer, parser);
    if (error && !parser.got_some()) {
      co_return;
    }
    Response response;
    if (error) {
      response = Refuse(error);
    } else {
      response = co_await Answer(parser.get(), store, handler);
    }
    goes_on = !error && parser.keep_alive() && parser.get().version() == 11;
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

}  // namespace internal

// Serves until the acceptor's context stops, and `store` must live until then. It answers
// `GET /readyz` and `GET /metrics` from the store, and passes other requests to a copy of
// `handler`. It answers bad HTTP with 400, a longer body with 413, and headers over 64 KiB with
// 431. It closes a connection on which a request takes a minute to arrive.
inline boost::asio::awaitable<void> Serve(boost::asio::ip::tcp::acceptor acceptor,
                                          const Store& store, Handler handler,
                                          std::size_t max_body_bytes = 65'536) {
  while (true) {
    const boost::asio::any_io_executor strand = boost::asio::make_strand(acceptor.get_executor());
    auto [error, socket] = co_await acceptor.async_accept(strand, internal::kWithError);
    if (error) {  // The process may be out of descriptors.
      boost::asio::steady_timer pause(acceptor.get_executor(), std::chrono::milliseconds(100));
      co_await pause.async_wait(boost::asio::use_awaitable);
    } else {
      boost::beast::tcp_stream stream(std::move(socket));
      boost::asio::co_spawn(strand,
                            internal::Converse(std::move(stream), store, handler, max_body_bytes),
                            boost::asio::detached);
    }
  }
}

}  // namespace engine::beast::inline libhalo
