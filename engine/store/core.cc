#include "engine/store/core.h"

#include "engine/base/backoff.h"
#include "engine/base/guard.h"
#include "engine/base/status_message.h"
#include "engine/runtime/await.h"
#include "engine/store/own_streams.h"
#include "engine/store/table_projection.h"

namespace engine {
namespace {

constexpr Duration kFirstRetryPause = std::chrono::milliseconds(10);
constexpr Duration kLongestRetryPause = std::chrono::milliseconds(250);
// Rows that were restored in place look damaged until the background check has compared them.
constexpr Duration kDamageTimeout = std::chrono::seconds(3);

bool IsFinal(const absl::Status& status) {
  return status.ok() || absl::IsInvalidArgument(status) || absl::IsResourceExhausted(status) ||
         absl::IsOutOfRange(status) || IsFenced(status) || IsHistoryChanged(status);
}

void SleepFor(Duration pause) {
  Awaited<bool>().Wait(Deadline::After(pause)).IgnoreError();
}

absl::Status CheckStoreId(const std::string& expected, const View& view) {
  RETURN_IF_ERROR(view.Find(kOwnLineageStream)->health);
  const std::string& id = Lineage::In(view, kOwnLineageStream).newest().store_id;
  return GUARD("library.expect-store", id == expected)
             ? absl::OkStatus()
             : absl::UnavailableError("expect_store is " + expected + ", but the store has " +
                                      (id.empty() ? "no id" : "the id " + id));
}

}  // namespace

RuntimeSetup StoreCore::MakeSetup() {
  RuntimeSetup setup;
  setup.options.snapshots.dir = options_.snapshot_dir;
  setup.options.checkpoints = {.enabled = options_.use_checkpoints, .lease = "halo/checkpoint"};
  for (const Stream& stream : streams_) {
    setup.main.push_back(MakeTableProjection(stream));
    if (stream.definition().spec.keyed && !stream.definition().holds_events) {
      setup.checkpointed.push_back(stream.id());
    }
  }
  setup.lineage.format.stream = kOwnLineageStream;
  setup.main.push_back(MakeLineageProjection(setup.lineage.format));
  AddAuditLog(setup);
  setup.after_replay = [this](Follower& main, Follower& audit) {
    for (Follower* follower : {&main, &audit}) {
      follower->SetObserver({}, [this](const ViewPtr& /*view*/) { WakeSubscribers(); });
    }
    if (!options_.expect_store.empty()) {
      main.SetStoreCheck(std::bind_front(CheckStoreId, options_.expect_store));
    }
    const ViewPtr view = main.view();
    return view->refusal.ok() ? CheckHealthy(*view)
                              : absl::FailedPreconditionError(MessageOf(view->refusal));
  };
  setup.has_watchers = [this] { return waiting_ > 0; };
  return setup;
}

absl::Status StoreCore::Start(Engine& engine, RuntimeSetup setup) {
  ASSIGN_OR_RETURN(runtime_, Runtime::Start(engine, std::move(setup)));
  return absl::OkStatus();
}

absl::Status StoreCore::CheckOpened(const Stream& stream) const {
  const auto found = std::ranges::find(streams_, stream.id(), &Stream::id);
  if (found != streams_.end() &&
      GUARD("library.same-table", &found->definition() == &stream.definition())) {
    return absl::OkStatus();
  }
  if (stream.definition().spec.chained) {
    return absl::InvalidArgumentError("only Subscribe takes the audit log");
  }
  return absl::InvalidArgumentError(
      "stream " + stream.name() + " was not given to Store::Open; use that object or a copy of it");
}

Lane& StoreCore::LaneOf(const Stream& stream) {
  return stream.definition().spec.chained ? runtime_->audit() : runtime_->main();
}

void StoreCore::WakeSubscribers() {
  const MutexLock lock(mutex_);
  changed_.SignalAll();
}

void StoreCore::WaitForChange(const Stream& stream, const View& seen, Deadline deadline,
                              Term* term) {
  std::optional<Term::Signal> signal;
  if (term != nullptr) {
    signal.emplace(term->OnEnd([this] { WakeSubscribers(); }));
  }
  const auto is_unchanged = [&] {
    const ViewPtr view = LaneOf(stream).Last();
    return CheckHealthy(*view).ok() && (term == nullptr || term->valid()) &&
           view->Find(stream.id())->digest == seen.Find(stream.id())->digest;
  };
  const MutexLock lock(mutex_);
  ++waiting_;
  while (is_unchanged() && changed_.WaitUntil(mutex_, deadline)) {
  }
  --waiting_;
}

absl::Status CheckHealthy(const View& view) {
  for (const StreamView& stream : view.streams) {
    if (!GUARD("library.healthy", stream.health.ok())) {
      return stream.health;
    }
    if (GUARD_AGAINST("library.backfill", stream.is_partial)) {
      return BackfillError();
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<ViewPtr> HealthyView(Lane& lane, Freshness freshness, Deadline deadline) {
  ViewPtr view = lane.Last();
  if (!GUARD("library.fresh", freshness == Freshness::kCached)) {
    const auto awaited = std::make_shared<Awaited<ViewPtr>>();
    const auto set = [awaited](const absl::StatusOr<ViewPtr>& fresh) { awaited->Set(fresh); };
    freshness == Freshness::kProven ? lane.coalescer().JoinProven(set) : lane.coalescer().Join(set);
    ASSIGN_OR_RETURN(view, awaited->Wait(deadline));
  }
  RETURN_IF_ERROR(CheckHealthy(*view));
  return view;
}

absl::Status RetryUntil(Deadline deadline, absl::FunctionRef<absl::Status()> attempt) {
  Deadline damage_deadline = Deadline::Infinite();
  for (Duration pause = {};; SleepFor(pause)) {
    absl::Status status = attempt();
    if (GUARD("library.retries", IsFinal(status))) {
      return status;
    }
    damage_deadline = absl::IsDataLoss(status)
                          ? damage_deadline.EarlierOf(Deadline::After(kDamageTimeout))
                          : Deadline::Infinite();
    pause = NextPause(pause, kFirstRetryPause, kLongestRetryPause);
    // An attempt without time to finish would only hide the cause.
    if (deadline.EarlierOf(damage_deadline).Remaining() < 2 * pause) {
      return absl::IsDataLoss(status) || absl::IsDeadlineExceeded(status)
                 ? status
                 : absl::UnavailableError(MessageOf(status));
    }
  }
}

}  // namespace engine
