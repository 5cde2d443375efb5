#include "api/control/controller/leader.h"

#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/compaction/trusted_clock.h"

namespace api::controller {

// A takeover waits for a fenced transaction, so this is well below half of the default lease.
constexpr std::chrono::seconds kFencedCommitTime(5);

absl::StatusOr<engine::ViewPtr> FencedStore::CatchUp() {
  return CatchUpInTerm(store_.main(), term_);
}

absl::StatusOr<engine::ViewPtr> FencedStore::Commit(const engine::FencedWriter::Body& body) {
  const auto outcome = writer_.Write(body, engine::Deadline::After(kFencedCommitTime));
  RETURN_IF_ERROR(outcome.status);
  engine::ViewPtr view = store_.main().Last();
  if (view->tx < outcome.tx) {
    return CatchUp();
  }
  return view;
}

// One reading serves many entries, and an old reading only keeps them longer.
bool FencedStore::HasPassed(engine::Timestamp time) {
  if (trusted_time_ < time && next_clock_read_.HasPassed()) {
    trusted_time_ = store_.clock().Now().value_or(trusted_time_);
    next_clock_read_ = engine::Deadline::After(std::chrono::seconds(10));
  }
  return GUARD("controller.trusted-age", time <= trusted_time_);
}

Leader::Leader(Store& store, Schedule schedule, std::function<absl::Status(TermStore&)> tick)
    : LeaderJob(store, {"controller", schedule.lease_ttl, "controller"},
                [&store, schedule, tick = std::move(tick)](engine::Term& term) {
                  FencedStore fenced(store, term);
                  int failures = 0;
                  do {
                    failures = tick(fenced).ok() ? 0 : failures + 1;
                  } while (fenced.LeadsAfter(PauseAfter(failures, schedule.interval)));
                }) {}

}  // namespace api::controller
