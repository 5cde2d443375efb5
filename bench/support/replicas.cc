#include "bench/support/replicas.h"

#include <absl/strings/str_format.h>
#include <sys/resource.h>

#include "bench/support/loop.h"
#include "bench/support/or_die.h"
#include "engine/base/check.h"
#include "engine/base/random.h"
#include "tests/support/poll.h"

namespace bench {

using support::HaloServer;

std::unique_ptr<HaloServer> StartReplica(const support::TestStore& store, bool pooled) {
  auto server = OrDie(HaloServer::Start(store));
  support::HttpClient client(server->url());
  const std::string line =
      absl::StrFormat("halo_db_wakeup_mode{mode=\"%s\"} 1", pooled ? "poll" : "listen");
  const auto is_in_mode = [&] {
    return OrDie(client.Get("/metrics", HaloServer::Admin())).body.find(line) != std::string::npos;
  };
  ENGINE_CHECK(support::WaitFor(is_in_mode, StepDeadline()));
  return server;
}

std::unique_ptr<e2e::Watcher> StartWatch(const std::string& url, const std::string& stream) {
  auto watcher = std::make_unique<e2e::Watcher>(e2e::WatcherOptions{
      .url = [url] { return url; }, .query = "streams=" + stream, .headers = HaloServer::Admin()});
  ENGINE_CHECK(support::WaitFor([&] { return watcher->streams() == 1; }, StepDeadline()));
  return watcher;
}

void PauseBetweenWrites() {
  Pause(std::chrono::microseconds(engine::SystemRandom().Below(40'000)));
}

void AllowManyConnections() {
  if (rlimit files{}; getrlimit(RLIMIT_NOFILE, &files) == 0) {
    files.rlim_cur = files.rlim_max;
    setrlimit(RLIMIT_NOFILE, &files);
  }
}

}  // namespace bench
