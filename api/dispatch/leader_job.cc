#include "api/dispatch/leader_job.h"

namespace api {
namespace {

class AwaitedView {
 public:
  void Set(const absl::StatusOr<engine::ViewPtr>& view) {
    engine::MutexLock lock(mutex_);
    view_ = view;
    is_set_.Signal();
  }

  absl::StatusOr<engine::ViewPtr> Wait() {
    engine::MutexLock lock(mutex_);
    while (!view_) {
      is_set_.Wait(mutex_);
    }
    return *view_;
  }

 private:
  engine::Mutex mutex_;
  engine::CondVar is_set_;
  std::optional<absl::StatusOr<engine::ViewPtr>> view_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace

LeaderJob::LeaderJob(Store& store, const Options& options, Lead lead)
    : elector_(store.engine().leases(), {.lease = options.lease, .ttl = options.ttl},
               [name = options.background_thread, lead = std::move(lead)](engine::Term& term) {
                 if (name.empty()) {
                   lead(term);
                   return;
                 }
                 // The threads that keep the lease must not inherit the lower priority.
                 engine::Thread(name, [&] {
                   engine::GiveWay();
                   lead(term);
                 }).Join();
               }) {}

void LeaderJob::AddMetrics(Samples& samples) const {
  AddLeader(elector_, samples);
}

bool StillLeadsAfter(engine::Duration pause, engine::Term& term,
                     const engine::FencedWriter& writer) {
  return !writer.ended() && !term.WaitUntilEnded(engine::Deadline::After(pause));
}

absl::StatusOr<engine::ViewPtr> CatchUpInTerm(Lane& lane, engine::Term& term) {
  const auto awaited = std::make_shared<AwaitedView>();
  const engine::Term::Signal signal =
      term.OnEnd([awaited] { awaited->Set(absl::CancelledError("the term has ended")); });
  lane.coalescer().Join([awaited](const auto& view) { awaited->Set(view); });
  return awaited->Wait();
}

void AddLeader(const engine::Elector& elector, Samples& samples) {
  const MetricLabels lease = {{"lease", elector.lease()}};
  samples.Gauge("halo_leader", "1 while this process holds the lease.", elector.state().leading,
                lease);
  samples.Counter("halo_leader_changes_total", "Lease terms that this process saw begin.",
                  elector.state().changes, lease);
}

}  // namespace api
