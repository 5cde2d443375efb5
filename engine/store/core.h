// StoreCore is what a store shares with its subscriptions and jobs.

#pragma once

#include <atomic>

#include <absl/functional/function_ref.h>

#include "engine/runtime/runtime.h"
#include "engine/store.h"

namespace engine {

// Thread-safe.
class StoreCore {
 public:
  // `backend` may be null if the caller of Start keeps the engine alive.
  StoreCore(std::shared_ptr<Engine> backend, std::vector<Stream> streams, StoreOptions options)
      : backend_(std::move(backend)), streams_(std::move(streams)), options_(std::move(options)) {}

  // Returns the projections of the streams, and the hooks that wake subscribers.
  RuntimeSetup MakeSetup();
  absl::Status Start(Engine& engine, RuntimeSetup setup);

  Runtime& runtime() { return *runtime_; }
  const StoreOptions& options() const { return options_; }
  Deadline NewDeadline() const { return Deadline::After(options_.timeout); }

  // Fails with kInvalidArgument unless Open got this object or a copy. Another one with the same
  // number could have another type of state.
  absl::Status CheckOpened(const Stream& stream) const;
  Lane& LaneOf(const Stream& stream);

  // Returns once the stream's end or health differs from `seen`, `deadline` has passed, or `term`
  // has ended.
  void WaitForChange(const Stream& stream, const View& seen, Deadline deadline,
                     Term* term = nullptr);

 private:
  void WakeSubscribers();

  const std::shared_ptr<Engine> backend_;
  const std::vector<Stream> streams_;
  const StoreOptions options_;
  Mutex mutex_;
  CondVar changed_;
  std::atomic<int> waiting_ = 0;
  std::unique_ptr<Runtime> runtime_;  // Last: its threads use the rest.
};

// Fails as the first stream that is stopped or being rebuilt.
absl::Status CheckHealthy(const View& view);

// Returns a view whose streams are all healthy. It tries once.
absl::StatusOr<ViewPtr> HealthyView(Lane& lane, Freshness freshness, Deadline deadline);

// Repeats `attempt` while it fails in a way that a restart, failover or restore explains.
absl::Status RetryUntil(Deadline deadline, absl::FunctionRef<absl::Status()> attempt);

}  // namespace engine
