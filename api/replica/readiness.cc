#include "api/replica/readiness.h"

#include <algorithm>

#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/reason.h"
#include "engine/base/status_message.h"

namespace api {
namespace {

// A schema or a server that does not fit has a reason that an administrator can act on.
std::string Told(const absl::Status& store) {
  if (absl::IsFailedPrecondition(store)) {
    return engine::MessageOf(store);
  }
  const std::string_view sentence = engine::Sentence(engine::ReasonOf(store));
  return std::string(sentence.empty() ? "the store cannot be reached" : sentence);
}

std::string Remedy(const absl::Status& store) {
  return engine::ReasonOf(store) == engine::Reason::kForbidden
             ? "; run `halo-server migrate --grant-to ROLE`"
             : "";
}

Readiness::State StateAfterRead(const absl::StatusOr<engine::ViewPtr>& view) {
  if (view.ok()) {
    const auto is_healthy = [](const engine::StreamView& stream) { return stream.health.ok(); };
    if (!std::ranges::all_of((*view)->streams, is_healthy)) {
      return {"not_ready", "the stored history is damaged; /readyz says where"};
    }
    return {"ok", ""};
  }
  // Taking a busy replica out would only overload the others.
  const bool is_busy = absl::IsResourceExhausted(view.status()) &&
                       engine::ReasonOf(view.status()) == engine::Reason::kNone;
  if (GUARD("readiness.reads", is_busy)) {
    return {"ok", ""};
  }
  return {"not_ready", Told(view.status()) + Remedy(view.status()), true};
}

}  // namespace

Readiness::Readiness(Store& store, ReadinessOptions options)
    : store_(store),
      options_(options),
      prober_("ready-probe", options.ping_interval, [this] { Probe(); }) {}

void Readiness::Probe() {
  // The loss may come right after the last probe, and the answer is looked at a moment later.
  const engine::Duration slack = 2 * options_.ping_interval;
  const engine::Duration patience = std::max(options_.ping_timeout - slack, slack);
  const absl::Status now = store_.engine().CheckReady(engine::Deadline::After(patience));
  bool changed = false;
  {
    engine::MutexLock lock(mutex_);
    changed = last_at_.has_value() && last_.ok() != now.ok();
    last_ = now;
    last_at_ = engine::SystemClock().SinceBoot();
  }
  probed_.SignalAll();
  if (changed && now.ok()) {
    engine::Log(engine::Severity::kInfo, "store reachable again", {});
  } else if (changed) {
    engine::Log(engine::Severity::kWarning, "store not reachable",
                {{"error", engine::MessageOf(now)}});
  }
}

Readiness::State Readiness::LifecycleState() const {
  engine::MutexLock lock(mutex_);
  if (draining_) {
    return {"shutting_down", "the server is shutting down"};
  }
  if (store_.hold().is_held()) {
    return {"not_ready", HeldMessage()};
  }
  return serving_ ? State{"ok", ""} : State{"not_ready", "the server is starting"};
}

Readiness::State Readiness::HeartbeatState() const {
  if (const absl::Status writes = store_.heartbeat().CanWrite(options_.max_write_age);
      !GUARD("readiness.writes", writes.ok())) {
    return {"not_ready", engine::MessageOf(writes) + Remedy(writes), true};
  }
  return {"ok", ""};
}

void Readiness::CheckReads(const Callback& done) const {
  if (const State state = LifecycleState(); !state.ready()) {
    return done(state);
  }
  // While a standby is away, cached reads are answered and the others wait, as on every replica.
  const engine::Heartbeat& heartbeat = store_.heartbeat();
  if (store_.runtime().proof().MayAwaitStandby(heartbeat.last_failure()) &&
      heartbeat.counters().differing == 0) {
    return store_.main().coalescer().JoinUnproven(
        [done](const absl::StatusOr<engine::ViewPtr>& view) {
          const absl::Status whole = view.ok() ? (*view)->Whole() : view.status();
          done(StateAfterRead(whole.ok() ? view : whole));
        });
  }
  if (const State state = HeartbeatState(); !state.ready()) {
    return done(state);
  }
  store_.main().coalescer().JoinProven(
      [done](const absl::StatusOr<engine::ViewPtr>& view) { done(StateAfterRead(view)); });
}

Readiness::State Readiness::Get() const {
  if (State state = LifecycleState(); !state.ready()) {
    return state;
  }
  absl::Status store;
  bool probed = false;
  {
    engine::MutexLock lock(mutex_);
    store = last_;
    probed = last_at_ && engine::SystemClock().SinceBoot() - *last_at_ < options_.max_age;
  }
  if (!GUARD("readiness.probed", probed)) {
    return {"not_ready", "the store has not answered in time", true};
  }
  if (!GUARD("readiness.store", store.ok())) {
    return {"not_ready", Told(store) + Remedy(store), true};
  }
  if (State state = HeartbeatState(); !state.ready()) {
    return state;
  }
  if (const absl::Status streams = store_.runtime().StreamHealth();
      !GUARD("readiness.streams", streams.ok())) {
    return {"not_ready", engine::MessageOf(streams)};
  }
  return {"ok", ""};
}

void Readiness::WaitForFirstProbe() {
  const engine::Deadline deadline = engine::Deadline::After(options_.ping_timeout);
  store_.heartbeat().WaitForFirst(deadline);
  engine::MutexLock lock(mutex_);
  while (!last_at_.has_value() && probed_.WaitUntil(mutex_, deadline)) {
  }
}

void Readiness::SetServing() {
  engine::MutexLock lock(mutex_);
  serving_ = true;
}

void Readiness::SetDraining() {
  engine::MutexLock lock(mutex_);
  draining_ = true;
}

}  // namespace api
