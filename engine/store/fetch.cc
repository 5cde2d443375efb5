#include "engine/store/fetch.h"

#include "engine/base/guard.h"
#include "engine/store/call.h"

namespace engine::inline libhalo {
namespace {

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
    } else {
      EndAttempt(status);
    }
  }

  void ReadRecords() {
    if (has_ended()) {
      return;
    }
    absl::StatusOr<std::vector<Record>> records = request_.read_records(*fetched_.view);
    const absl::Status status = records.status();
    if (status.ok()) {
      fetched_.records = *std::move(records);
    }
    EndAttempt(status);
  }

  void Finish(const absl::Status& status) override {
    auto done = std::exchange(done_, nullptr);
    status.ok() ? done(std::move(fetched_)) : done(status);
  }

  StoreCore& core_;
  FetchRequest request_;
  Store::Callback<absl::StatusOr<Fetched>> done_;
  Fetched fetched_;
};

}  // namespace

void Fetch(StoreCore& core, FetchRequest request, Store::Callback<absl::StatusOr<Fetched>> done) {
  std::make_shared<FetchCall>(core, std::move(request), std::move(done))->Start();
}

absl::StatusOr<Fetched> FetchAndWait(StoreCore& core, FetchRequest request) {
  // A cached read must not take the mutex of the timers, which all threads share.
  if (request.freshness == Freshness::kCached && !request.read_records &&
      !core.timers().is_stopped()) {
    if (ViewPtr view = request.lane.Last(); CheckHealthy(*view).ok()) {
      return Fetched{std::move(view)};
    }
  }
  return Await<Fetched>([&](auto done) { Fetch(core, std::move(request), std::move(done)); });
}

}  // namespace engine::inline libhalo
