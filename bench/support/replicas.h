// Server processes for the benchmarks that follow a commit from one replica to another.
// Every function blocks, and ends the program on an error.

#pragma once

#include <memory>
#include <string>

#include "tests/e2e/watcher.h"
#include "tests/support/halo_server.h"

namespace bench {

inline constexpr char kChannelsPath[] = "/api/hyperfleet/v1/channels";

// Returns once the server listens for wake-ups or, behind a pooler, polls.
std::unique_ptr<support::HaloServer> StartReplica(const support::TestStore& store, bool pooled);
// Returns once the watch is open.
std::unique_ptr<e2e::Watcher> StartWatch(const std::string& url, const std::string& stream);
// Random pauses meet every phase of the polling, and sometimes the notifier's interval.
void PauseBetweenWrites();
// Raises the limit of open files, for this process and those that it starts.
void AllowManyConnections();

}  // namespace bench
