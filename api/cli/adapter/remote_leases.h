// RemoteLeases lets an engine::Elector campaign through /api/v1/leases. Thread-safe; blocks.
//
// Its answers have no times, so an elector that waits asks at its shortest interval. The server's
// tokens exceed 64 bits, so the elector gets the number of this process's term instead.

#pragma once

#include <atomic>
#include <functional>

#include "api/cli/adapter/connection.h"
#include "engine/backend/lease.h"
#include "engine/base/mutex.h"

namespace api::cli::adapter {

class RemoteLeases : public engine::Leases {
 public:
  // It is called with the reason if asking again cannot help, as with a revoked token.
  using GiveUp = std::function<void(const std::string&)>;

  RemoteLeases(ServerAccess server, GiveUp give_up)
      : give_up_(std::move(give_up)), connection_(std::move(server)) {}

  absl::StatusOr<engine::LeaseAnswer> Acquire(const std::string& name, const std::string& holder,
                                              engine::Duration ttl,
                                              engine::Deadline deadline) override;
  absl::StatusOr<engine::LeaseAnswer> Renew(const engine::Fence& term, engine::Duration ttl,
                                            engine::Deadline deadline) override;
  absl::Status Release(const engine::Fence& term, engine::Deadline deadline) override;

  // Returns the server's token of the newest term that was won here.
  std::string token();
  // Whether the server has granted the last request, or said that another holds the lease. Never
  // blocks.
  bool is_answered() const { return is_answered_; }

 private:
  absl::StatusOr<engine::LeaseAnswer> Put(const std::string& name, JsonObject body,
                                          engine::Duration ttl, engine::Deadline deadline);

  const GiveUp give_up_;
  std::atomic<bool> is_answered_ = false;
  engine::Mutex mutex_;
  Connection connection_ ABSL_GUARDED_BY(mutex_);
  std::string token_ ABSL_GUARDED_BY(mutex_);
  std::uint64_t terms_ ABSL_GUARDED_BY(mutex_) = 0;
  int last_verdict_ ABSL_GUARDED_BY(mutex_) = 0;  // It is 200 or 409, and zero before the first.
};

}  // namespace api::cli::adapter
