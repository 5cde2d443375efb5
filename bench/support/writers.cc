#include "bench/support/writers.h"

#include <atomic>

#include <absl/strings/str_format.h>

#include "bench/support/loop.h"
#include "engine/base/check.h"
#include "engine/base/thread.h"

namespace bench {

double ServerMetric(const support::HaloServer& server, const std::string& name,
                    const support::MetricLabels& labels) {
  const std::string text = support::HttpClient(server.url()).Get("/metrics").value().body;
  return support::Exposition::Parse(text).value().Value(name, labels).value();
}

void WriteWhile(const support::HaloServer& server, engine::Duration period,
                const std::function<void()>& wait, std::vector<double>& micros) {
  const engine::Duration began = Now();
  std::atomic<bool> has_ended = false;
  engine::Mutex mutex;
  std::vector<engine::Thread> writers(16);
  for (int i = 0; i < 16; ++i) {
    writers[i] = engine::Thread("writer", [&, i] {
      support::HttpClient client(server.url());
      for (int n = 0; n % 2 == 1 || !has_ended; ++n) {
        Pause(began + period * (16 * n + i) / 16 - Now());
        const engine::Duration sent = Now();
        const auto path = absl::StrFormat("/api/v1/experiments/e%d/%skill", i, n % 2 ? "un" : "");
        const auto answer =
            client.Call({"POST", path, R"({"reason":"r"})", support::HaloServer::Admin()});
        ENGINE_CHECK(answer.value().status == 200);
        const engine::MutexLock lock(mutex);
        micros.push_back(MicrosSince(sent));
      }
    });
  }
  wait();
  has_ended = true;
}

std::function<void()> ForASecond() {
  return [] { Pause(std::chrono::seconds(1)); };
}

}  // namespace bench
