// HTTP clients for benchmarks. Both functions block.

#pragma once

#include <atomic>
#include <deque>

#include "bench/support/or_die.h"
#include "engine/base/thread.h"
#include "tests/support/http_client.h"

namespace bench {

// Returns the body of the response, and ends the program on an error.
inline std::string CallOrDie(support::HttpClient& client, const support::HttpRequest& request) {
  support::HttpResponse response = OrDie(client.Call(request));
  OrDie(response.status < 300 ? absl::OkStatus()
                              : absl::InternalError(request.path + ": " + response.body));
  return std::move(response.body);
}

// Calls `step` with each number below `count`, on 64 connections to these servers.
inline void CallInParallel(const std::vector<std::string>& urls, std::size_t count,
                           const std::function<void(support::HttpClient&, std::size_t)>& step) {
  std::atomic<std::size_t> next = 0;
  std::deque<engine::Thread> threads;
  for (std::size_t thread = 0; thread < 64; ++thread) {
    threads.emplace_back("client", [&, thread] {
      support::HttpClient client(urls[thread % urls.size()]);
      for (std::size_t i = next++; i < count; i = next++) {
        step(client, i);
      }
    });
  }
}

}  // namespace bench
