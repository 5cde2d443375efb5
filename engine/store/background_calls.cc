// The Async forms of the calls that need a thread while they run.

#include "engine/past.h"
#include "engine/store/call.h"
#include "engine/store/core.h"
#include "engine/store/subscription.h"

namespace engine::inline libhalo {
namespace {

// A call that waits for a thread. That thread or the call's timer ends it, whichever comes first.
struct QueuedCall {
  explicit QueuedCall(Store::Callback<absl::StatusOr<bool>> its_end) : end(std::move(its_end)) {}
  bool Take() { return !is_taken.exchange(true); }

  Store::Callback<absl::StatusOr<bool>> end;
  std::atomic<bool> is_taken = false;
};

absl::Status NoThreadError() {
  return absl::DeadlineExceededError("other calls have had all threads until the timeout");
}

}  // namespace

void Store::RunInBackground(std::function<void(Store& store, Duration left)> call,
                            std::optional<Duration> timeout, Callback<absl::Status> done) {
  absl::Status refusal = CheckCallAllowed(AllowedCalls::kReads);
  refusal.Update(CheckTimeout(timeout));
  const auto start = [&, core = core_.get()](Callback<absl::StatusOr<bool>> end) {
    const auto queued = std::make_shared<QueuedCall>(std::move(end));
    const Deadline deadline = core->NewDeadline(timeout);
    const Timers::Key expiry = core->timers().NewKey(deadline);
    core->timers().Add(expiry, [core, queued] {
      if (queued->Take()) {
        queued->end(core->timers().is_stopped() ? StoppedError() : NoThreadError());
      }
    });
    core->background().Post([core, call = std::move(call), deadline, expiry, queued,
                             fence = core->callbacks().default_fence()]() mutable {
      if (!queued->Take()) {
        return;
      }
      core->timers().Cancel(expiry);
      const Duration left = deadline.Remaining();
      if (!CheckTimeout(left).ok()) {
        return queued->end(NoThreadError());
      }
      // The core waits for its calls when it is destroyed, so this need not keep it alive.
      Store store(std::shared_ptr<StoreCore>(std::shared_ptr<StoreCore>(), core));
      const Callbacks::FenceScope fenced(&core->callbacks(), std::move(fence));
      call(store, left);
      queued->end(true);
    });
  };
  core_->callbacks().Run<bool>(
      refusal,
      [done = std::move(done)](const absl::StatusOr<bool>& ran) mutable { done(ran.status()); },
      start);
}

void Store::HistoryAsync(const Stream& table, std::string key, const HistoryOptions& options,
                         Callback<absl::StatusOr<std::vector<Record>>> done) {
  const auto read = [table, key = std::move(key), options](Store& store, Duration left) {
    HistoryOptions rest = options;
    rest.timeout = left;
    return store.History(table, key, rest);
  };
  InBackground(read, options.timeout, std::move(done));
}

void Store::PurgeAsync(const Stream& table, std::optional<Duration> timeout,
                       Callback<absl::Status> done) {
  InBackground([table](Store& store, Duration left) { return store.Purge(table, left); }, timeout,
               std::move(done));
}

void PastStore::OpenAsync(Store& store, const AsOf& point, std::optional<Duration> timeout,
                          Store::Callback<absl::StatusOr<PastStore>> done) {
  store.InBackground([point](Store& same, Duration left) { return Open(same, point, left); },
                     timeout, std::move(done));
}

void Store::IdAsync(Callback<absl::StatusOr<std::string>> done) {
  InBackground([](Store& store, Duration /*left*/) { return store.Id(); }, {}, std::move(done));
}

void Store::JobCheckpointAsync(std::string name, const Stream& events,
                               Callback<absl::StatusOr<Checkpoint>> done) {
  const auto read = [name = std::move(name), events](Store& store, Duration /*left*/) {
    return store.JobCheckpoint(name, events);
  };
  InBackground(read, {}, std::move(done));
}

void Store::SkipEventAsync(std::string name, const Stream& events, Position event,
                           Callback<absl::Status> done) {
  const auto skip = [name = std::move(name), events, event](Store& store, Duration /*left*/) {
    return store.SkipEvent(name, events, event);
  };
  InBackground(skip, {}, std::move(done));
}

void Store::ResetJobAsync(std::string name, const Stream& events, Checkpoint after,
                          Callback<absl::Status> done) {
  ResetJobAsync(std::move(name), std::vector{events}, CheckpointOfOne(events, after),
                std::move(done));
}

void Store::ResetJobAsync(std::string name, std::vector<Stream> events, MergedCheckpoint after,
                          Callback<absl::Status> done) {
  const auto reset = [name = std::move(name), events = std::move(events), after = std::move(after)](
                         Store& store, Duration /*left*/) {
    return store.ResetJob(name, events, after);
  };
  InBackground(reset, {}, std::move(done));
}

void Store::RemoveJobAsync(std::string name, std::vector<Stream> events,
                           Callback<absl::Status> done) {
  const auto remove = [name = std::move(name), events = std::move(events)](Store& store,
                                                                           Duration /*left*/) {
    return store.RemoveJob(name, events);
  };
  InBackground(remove, {}, std::move(done));
}

}  // namespace engine::inline libhalo
