// HostLookups turns host names into addresses within a deadline.
//
// The system's resolver takes no deadline, and waits 10 s or more for a silent name server. So each
// look-up runs on a thread of its own, which goes on after its callers have left.

#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <absl/status/statusor.h>

#include "engine/base/deadline.h"
#include "engine/base/mutex.h"
#include "engine/postgres/client/shutdown.h"

namespace engine::postgres::inline libhalo {

// Returns the numeric addresses of a host name, at least one, or kUnavailable. Blocks without a
// deadline.
absl::StatusOr<std::vector<std::string>> ResolveHost(const std::string& name);

// Thread-safe. Neither its destructor nor the exit of the process waits for a look-up.
class HostLookups {
 public:
  // A copy of it may be called after the HostLookups is gone.
  using Resolver = std::function<decltype(ResolveHost)>;

  explicit HostLookups(Resolver resolver) : resolver_(std::move(resolver)) {}

  // Joins the look-up of `name` that is under way, or begins one. Fails as the resolver does, or
  // with kUnavailable at the deadline or when `shutdown` gives up.
  absl::StatusOr<std::vector<std::string>> Resolve(const std::string& name, Deadline deadline,
                                                   Shutdown* shutdown = nullptr);

 private:
  class Lookup;

  const Resolver resolver_;
  Mutex mutex_;
  std::map<std::string, std::shared_ptr<Lookup>> newest_ ABSL_GUARDED_BY(mutex_);  // By name.
};

}  // namespace engine::postgres::inline libhalo
