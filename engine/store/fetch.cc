#include "engine/store/fetch.h"

#include "engine/base/guard.h"
#include "engine/store/call.h"

namespace engine::inline libhalo {
namespace {

void AfterReplication(StoreCore& core, const View& view, Proof::Asker then) {
  if (!view.origin) {
    return then(absl::UnavailableError("the store's history has not been confirmed yet"));
  }
  core.runtime().proof().AskReplicated(*view.origin, view.published, std::move(then));
}

class FetchCall final : public Call {
 public:
  FetchCall(StoreCore& core, FetchRequest request, Store::Callback<absl::StatusOr<Fetched>> done)
      : Call(core.timers(), request.deadline),
        core_(core),
        request_(std::move(request)),
        done_(std::move(done)) {}

 private:
  std::shared_ptr<FetchCall> Self() {
    return std::static_pointer_cast<FetchCall>(shared_from_this());
  }

  void Attempt() override {
    if (std::exchange(request_.tries_last_view, false) ||
        GUARD("library.fresh", request_.freshness == Freshness::kCached)) {
      return TakeView(request_.lane.Last());
    }
    auto take = std::bind_front(&FetchCall::TakeView, Self());
    Coalescer& coalescer = request_.lane.coalescer();
    request_.freshness == Freshness::kProven ? coalescer.JoinProven(std::move(take))
                                             : coalescer.Join(std::move(take));
  }

  void TakeView(const absl::StatusOr<ViewPtr>& view) {
    const absl::Status status = view.ok() ? CheckHealthy(**view) : view.status();
    fetched_.view = view.value_or(nullptr);
    if (status.ok() && request_.read_records) {
      core_.readers().Post(std::bind_front(&FetchCall::ReadRecords, Self()));
    } else if (status.ok() && request_.needs_thread) {
      waits_for_thread_ = true;
      core_.read_threads().Post(std::bind_front(&FetchCall::EndAttempt, Self(), status));
    } else {
      EndAttempt(status);
    }
  }

  void ReadRecords() {
    if (has_ended()) {
      return;
    }
    const ViewPtr view = fetched_.view;
    const absl::Status status = CatchOutOfMemory([&]() -> absl::Status {
      ASSIGN_OR_RETURN(fetched_.records, request_.read_records(*view));
      return absl::OkStatus();
    });
    if (!status.ok() || fetched_.records.empty()) {
      return EndAttempt(status);
    }
    AfterReplication(core_, *view, std::bind_front(&FetchCall::EndAttempt, Self()));
  }

  void Finish(const absl::Status& status) override {
    auto done = std::exchange(done_, nullptr);
    if (status.ok()) {
      return done(std::move(fetched_));
    }
    done(waits_for_thread_ && absl::IsDeadlineExceeded(status) ? NoThreadError() : status);
  }

  StoreCore& core_;
  FetchRequest request_;
  Store::Callback<absl::StatusOr<Fetched>> done_;
  Fetched fetched_;
  std::atomic<bool> waits_for_thread_ = false;
};

class LongReadCall final : public Call {
 public:
  LongReadCall(StoreCore& core, Deadline deadline) : Call(core.timers(), deadline), core_(core) {}

  absl::Status Run(LongRead read) {
    Start();
    while (const ViewPtr view = AwaitView()) {
      EndAttempt(CatchOutOfMemory([&] { return read(*view, has_ended()); }));
    }
    const MutexLock lock(mutex_);
    return *result_;
  }

 private:
  void Attempt() override {
    core_.runtime().main().coalescer().Join(std::bind_front(
        &LongReadCall::TakeView, std::static_pointer_cast<LongReadCall>(shared_from_this())));
  }

  void TakeView(const absl::StatusOr<ViewPtr>& view) {
    if (const absl::Status status = view.ok() ? CheckHealthy(**view) : view.status();
        !status.ok()) {
      return EndAttempt(status);
    }
    const MutexLock lock(mutex_);
    view_ = *view;
    changed_.Signal();
  }

  void Finish(const absl::Status& status) override {
    const MutexLock lock(mutex_);
    result_ = status;
    changed_.Signal();
  }

  // Returns null once the call has ended.
  ViewPtr AwaitView() {
    const MutexLock lock(mutex_);
    while (!result_ && view_ == nullptr) {
      changed_.Wait(mutex_);
    }
    return result_ ? nullptr : std::exchange(view_, nullptr);
  }

  StoreCore& core_;
  Mutex mutex_;
  CondVar changed_;
  ViewPtr view_ ABSL_GUARDED_BY(mutex_);
  std::optional<absl::Status> result_ ABSL_GUARDED_BY(mutex_);
};

// A process that reads without asking relies on wake-ups to keep its view close to the journal.
void WantWakeUpsIfCached(StoreCore& core, const FetchRequest& request) {
  if (request.freshness == Freshness::kCached) {
    core.runtime().WantWakeUps();
  }
}

}  // namespace

void Fetch(StoreCore& core, FetchRequest request, Store::Callback<absl::StatusOr<Fetched>> done) {
  WantWakeUpsIfCached(core, request);
  const std::stop_token stop = request.stop;
  std::make_shared<FetchCall>(core, std::move(request), std::move(done))->Start(stop);
}

absl::StatusOr<Fetched> FetchAndWait(StoreCore& core, FetchRequest request) {
  WantWakeUpsIfCached(core, request);
  // A cached read must not take the mutex of the timers, which all threads share.
  if (request.freshness == Freshness::kCached && !request.read_records &&
      !core.timers().is_stopped()) {
    if (ViewPtr view = request.lane.Last(); CheckHealthy(*view).ok()) {
      return Fetched{std::move(view)};
    }
  }
  return Await<Fetched>([&](auto done) { Fetch(core, std::move(request), std::move(done)); });
}

absl::Status AwaitReplication(StoreCore& core, const View& view) {
  const auto replicated = std::make_shared<Awaited<bool>>();
  AfterReplication(core, view, [replicated](const absl::Status& status) {
    replicated->Set(status.ok() ? absl::StatusOr<bool>(true) : status);
  });
  return replicated->Take().status();
}

absl::Status FetchAndRead(StoreCore& core, Deadline deadline, LongRead read) {
  absl::Status status = StoppedError();
  core.readers().RunHere(
      [&] { status = std::make_shared<LongReadCall>(core, deadline)->Run(read); });
  return status;
}

}  // namespace engine::inline libhalo
