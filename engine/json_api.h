// Routes that take and return JSON, for the server of engine/beast.h. docs/library/orders.md shows
// them in use. Link Boost.JSON, or include <boost/json/src.hpp> in one source of your program.

#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <boost/json.hpp>

#include "engine/asio.h"
#include "engine/beast.h"

namespace engine::beast::inline libhalo {

// A request that has found its route. It lives until the route's coroutine has ended.
struct Call {
  // Returns the argument that the route's pattern names, without its escapes. It is one line of
  // UTF-8, and empty only if it belongs to the query. Throws std::out_of_range for any other name.
  const std::string& operator[](const std::string& name) const { return arguments.at(name); }

  // These two return a member of the body, or fail with kInvalidArgument and say what it must be.
  // Members that the route does not ask for are ignored.
  absl::StatusOr<std::string> Text(const std::string& name, std::size_t max_bytes) const {
    const boost::json::string* text = body.contains(name) ? body.at(name).if_string() : nullptr;
    if (text == nullptr || text->empty() || text->size() > max_bytes || !IsLineOfText(*text)) {
      return absl::InvalidArgumentError(name + " must be one line of text, of 1 to " +
                                        std::to_string(max_bytes) + " bytes");
    }
    return std::string(*text);
  }
  template <std::signed_integral Least, std::signed_integral Most,
            class Integer = std::common_type_t<Least, Most>>
  absl::StatusOr<Integer> Number(const std::string& name, Least least, Most most) const {
    const std::int64_t* number = body.contains(name) ? body.at(name).if_int64() : nullptr;
    if (number == nullptr || *number < least || *number > most) {
      return absl::InvalidArgumentError(name + " must be a whole number from " +
                                        std::to_string(least) + " to " + std::to_string(most));
    }
    return static_cast<Integer>(*number);
  }

  Store& store;
  const Request& request;
  RouteArguments arguments = {};
  boost::json::object body = {};  // It is empty if the request has none.
  // The options for the route's write. Their retry key is the header Idempotency-Key, and their
  // request is the method, the target and the body.
  WriteOptions once = {};
};

using Reply = boost::asio::awaitable<absl::StatusOr<boost::json::object>>;

struct Route {
  // A method and a path, such as `GET /customers/{customer}/orders?after&limit`. A name in braces
  // stands for one segment. The query may have only the names after the `?`.
  std::string pattern;
  std::function<Reply(const Call& call)> reply;
};

// For each name in a write's metadata, the header that has its value.
using MetadataHeaders = std::map<std::string, std::string>;

// Returns a random id for a new row. These ids sort by the millisecond in which they were made.
inline std::string NewId() {
  return NewUuidV7(SystemClock().Now(), SystemRandom());
}

namespace internal {

inline absl::Status ReadCall(const MetadataHeaders& headers, Call& call) {
  const Request& request = call.request;
  boost::json::error_code error;
  boost::json::value body =
      boost::json::parse(request.body().empty() ? "{}" : request.body(), error);
  if (!body.is_object()) {
    return absl::InvalidArgumentError("the body must be a JSON object");
  }
  call.body = std::move(body.as_object());
  call.once.retry_key = request["Idempotency-Key"];
  // The store keeps its hash for a day, so all releases must make the same text.
  call.once.request = std::string(request.method_string()) + " " + std::string(request.target()) +
                      " " + request.body();
  for (const auto& [name, header] : headers) {
    if (!request[header].empty()) {
      call.once.metadata.Set(name, std::string(request[header]));
    }
  }
  return absl::OkStatus();
}

inline Reply FollowRoute(const std::vector<Route>& routes, const MetadataHeaders& headers,
                         Call& call) {
  for (const Route& route : routes) {
    auto found = MatchRoute(route.pattern, call.request.method_string(), call.request.target());
    if (found) {
      HALO_CO_ASSIGN_OR_RETURN(call.arguments, *std::move(found));
      HALO_CO_RETURN_IF_ERROR(ReadCall(headers, call));
      co_return co_await route.reply(call);
    }
  }
  co_return absl::NotFoundError("there is no such route");
}

inline boost::asio::awaitable<Response> AnswerInJson(const std::vector<Route>& routes,
                                                     const MetadataHeaders& headers, Store& store,
                                                     const Request& request) {
  Call call = {store, request};
  const absl::StatusOr<boost::json::object> reply = co_await FollowRoute(routes, headers, call);
  const boost::json::object error = {{"error", std::string(reply.status().message())}};
  co_return Respond(HttpStatusOf(reply.status()), "application/json",
                    boost::json::serialize(reply.ok() ? *reply : error) + "\n");
}

}  // namespace internal

// Passes each request to the first route that fits it. It answers with the route's object, or with
// HttpStatusOf its error and `{"error": MESSAGE}`. A request without a route gets 404, and one with
// a bad argument or a body that is no JSON object gets 400.
//
// With `metadata`, the store must have got Store::MetadataLog().
inline StoreHandler JsonHandler(std::vector<Route> routes, MetadataHeaders metadata = {}) {
  return [routes = std::move(routes), metadata = std::move(metadata)](Store& store,
                                                                      const Request& request) {
    return internal::AnswerInJson(routes, metadata, store, request);
  };
}

}  // namespace engine::beast::inline libhalo
