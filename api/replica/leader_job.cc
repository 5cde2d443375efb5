#include "api/replica/leader_job.h"

#include "engine/base/await.h"
#include "engine/base/status_macros.h"

namespace api {

LeaderJob::LeaderJob(Store& store, const Options& options, Lead lead)
    : elector_(store.runtime().Elect(
          {.lease = options.lease, .ttl = options.ttl},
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
          })) {}

void LeaderJob::AddMetrics(Samples& samples) const {
  AddLeader(elector_, samples);
}

bool StillLeadsAfter(engine::Duration pause, engine::Term& term,
                     const engine::FencedWriter& writer) {
  return !writer.ended() && !term.WaitUntilEnded(engine::Deadline::After(pause));
}

absl::Status AwaitBackfillInTerm(Lane& lane, const engine::Term& term) {
  while (!lane.follower()
              .AwaitBackfill(engine::Deadline::After(std::chrono::milliseconds(100)))
              .ok()) {
    if (!term.valid()) {
      return absl::CancelledError("the term has ended");
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<engine::ViewPtr> CatchUpInTerm(Lane& lane, engine::Term& term) {
  RETURN_IF_ERROR(AwaitBackfillInTerm(lane, term));
  const auto awaited = std::make_shared<engine::Awaited<engine::ViewPtr>>();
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
