// HttpLoad sends requests over many connections from the calling thread, with or without TLS.
//
// Unlike wrk, it pairs each response with its request and waits for the last one, so the caller
// knows exactly what was acknowledged. Every call blocks, and ends the program on an error.

#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/clock.h"
#include "tests/support/http_client.h"

namespace bench {

// The servers of one side. They listen on loopback, and their certificates are not checked.
struct LoadTarget {
  std::vector<int> ports = {};
  bool has_tls = false;
  std::string token = {};             // Every request carries it, unless it is empty.
  support::HttpHeaders headers = {};  // Every request carries these too.
};

struct LoadReply {
  int status = 0;
  std::string head = {};
  std::string body = {};
};

std::string RequestBytes(const support::HttpRequest& request, const LoadTarget& target);
// Removes the first response from `input`. Returns nothing while that response is incomplete.
std::optional<LoadReply> TakeReply(std::string& input);
// Ends the program, and shows the response, unless it has this status.
void ExpectStatus(const LoadReply& reply, int status);

// Returns whether the response counts towards the rate.
using ReplyHandler = std::function<bool(const LoadReply&)>;
ReplyHandler Expecting(int status);

struct LoadCall {
  support::HttpRequest request;
  ReplyHandler on_reply;
};
// Makes the next call for the server with this index.
using CallSource = std::function<LoadCall(std::size_t server)>;

class HttpLoad {
 public:
  // Opens all connections, so that no handshake is timed.
  HttpLoad(LoadTarget target, std::size_t connections_each);
  ~HttpLoad();
  HttpLoad(const HttpLoad&) = delete;
  HttpLoad& operator=(const HttpLoad&) = delete;

  // Keeps every connection busy for `length`, and returns the counted responses a second.
  double RunFor(engine::Duration length, const CallSource& source);
  // Makes exactly `count` calls in the same way.
  void RunCount(std::size_t count, const CallSource& source);
  // Starts `rate` calls a second, however slowly they are answered. Returns how many of them it
  // left out, because every connection was busy.
  std::size_t RunAtRate(double rate, engine::Duration length, const CallSource& source);

 private:
  class Connection;

  void RunWhile(const std::function<bool()>& has_more, const CallSource& source);
  void SendNext(const CallSource& source);
  // Returns false if nothing arrived in time.
  bool Receive(std::chrono::milliseconds timeout);
  void Drain();

  const LoadTarget target_;
  const int epoll_;
  std::vector<std::unique_ptr<Connection>> connections_;
  std::deque<Connection*> idle_;
  std::size_t counted_ = 0;
};

// Sends one request to one of the servers, on a connection of its own.
LoadReply CallOnce(LoadTarget target, std::size_t server, const support::HttpRequest& request);

}  // namespace bench
