// The Async forms of the calls that need a thread while they run.

#include "engine/past.h"
#include "engine/store/internals.h"
#include "engine/store/queued_call.h"
#include "engine/store/subscription.h"

namespace engine::inline libhalo {
namespace {

// Makes `call(store, left)` on a thread of the store. It gets what is left of the timeout, and so
// do its calls that take none.
template <class Result, class Function>
void InBackground(StoreCore& core, CallName name, Function call, std::optional<Duration> timeout,
                  Store::Callback<Result> done) {
  absl::Status refusal = CheckCallAllowed(AllowedCalls::kReads);
  refusal.Update(CheckTimeout(timeout));
  const auto start = [&](Store::Callback<Result> its_end) {
    const auto end = std::make_shared<Store::Callback<Result>>(std::move(its_end));
    const Deadline deadline = core.NewDeadline(timeout);
    const auto queued =
        QueuedCall::Start(core.timers(), deadline, [end](const absl::Status& why) { (*end)(why); });
    core.background().Post([&core, call = std::move(call), deadline, queued, end,
                            fence = core.callbacks().default_fence()]() mutable {
      if (!queued->Take()) {
        return;
      }
      const Duration left = deadline.Remaining();
      if (!CheckTimeout(left).ok()) {
        return (*end)(NoThreadError());
      }
      // The core waits for its calls when it is destroyed, so this need not keep it alive.
      Store store = StoreInternals::Borrow(core);
      const Callbacks::FenceScope fenced(&core.callbacks(), std::move(fence));
      const InnerCalls inner(deadline);
      (*end)(call(store, left));
    });
  };
  core.callbacks().Run(core.watch().Begin(name), refusal, std::move(done), start);
}

}  // namespace

void Store::FoldAsOfAsync(const Stream& table, std::string key, const AsOf& point,
                          std::optional<Duration> timeout,
                          Callback<absl::StatusOr<Stream::Definition::State>> done) {
  const auto fold = [table, key = std::move(key), point](Store& store, Duration left) {
    return store.FoldAsOf(table, key, point, left);
  };
  InBackground(*core_, "ReadAsOf", fold, timeout, std::move(done));
}

void Store::HistoryAsync(const Stream& table, std::string key, const HistoryOptions& options,
                         Callback<absl::StatusOr<std::vector<Record>>> done) {
  const auto read = [table, key = std::move(key), options](Store& store, Duration left) {
    HistoryOptions rest = options;
    rest.timeout = left;
    return store.History(table, key, rest);
  };
  InBackground(*core_, "History", read, options.timeout, std::move(done));
}

void Store::PurgeAsync(const Stream& table, std::optional<Duration> timeout,
                       Callback<absl::Status> done) {
  const auto purge = [table](Store& store, Duration left) { return store.Purge(table, left); };
  InBackground(*core_, "Purge", purge, timeout, std::move(done));
}

void PastStore::OpenAsync(Store& store, const AsOf& point, std::optional<Duration> timeout,
                          Store::Callback<absl::StatusOr<PastStore>> done) {
  const auto open = [point](Store& same, Duration left) { return Open(same, point, left); };
  InBackground(*store.core_, "OpenPast", open, timeout, std::move(done));
}

void Store::IdAsync(Callback<absl::StatusOr<std::string>> done) {
  const auto read = [](Store& store, Duration /*left*/) { return store.Id(); };
  InBackground(*core_, "Id", read, {}, std::move(done));
}

void Store::JobCheckpointAsync(std::string name, const Stream& events,
                               Callback<absl::StatusOr<Checkpoint>> done) {
  const auto read = [name = std::move(name), events](Store& store, Duration /*left*/) {
    return store.JobCheckpoint(name, events);
  };
  InBackground(*core_, "JobCheckpoint", read, {}, std::move(done));
}

void Store::SkipEventAsync(std::string name, const Stream& events, Position event,
                           Callback<absl::Status> done) {
  const auto skip = [name = std::move(name), events, event](Store& store, Duration /*left*/) {
    return store.SkipEvent(name, events, event);
  };
  InBackground(*core_, "SkipEvent", skip, {}, std::move(done));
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
  InBackground(*core_, "ResetJob", reset, {}, std::move(done));
}

void Store::RetryParkedAsync(std::string name, std::vector<Stream> events,
                             Callback<absl::StatusOr<std::uint64_t>> done) {
  const auto retry = [name = std::move(name), events = std::move(events)](Store& store,
                                                                          Duration /*left*/) {
    return store.RetryParked(name, events);
  };
  InBackground(*core_, "RetryParked", retry, {}, std::move(done));
}

void Store::RemoveJobAsync(std::string name, std::vector<Stream> events,
                           Callback<absl::Status> done) {
  const auto remove = [name = std::move(name), events = std::move(events)](Store& store,
                                                                           Duration /*left*/) {
    return store.RemoveJob(name, events);
  };
  InBackground(*core_, "RemoveJob", remove, {}, std::move(done));
}

}  // namespace engine::inline libhalo
