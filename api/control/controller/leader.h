// Leader runs the controller's ticks while this process holds the lease `controller`.

#pragma once

#include "api/control/controller/controller.h"
#include "api/replica/leader_job.h"

namespace api::controller {

// FencedStore is the TermStore of a real store. Its arguments must outlive it.
class FencedStore final : public TermStore {
 public:
  FencedStore(Store& store, engine::Term& term)
      : store_(store), term_(term), writer_(store.committer(), term.fence()) {}

  bool leads() const override { return term_.valid() && !writer_.ended(); }
  absl::StatusOr<engine::ViewPtr> CatchUp() override;
  absl::StatusOr<engine::ViewPtr> Commit(const engine::FencedWriter::Body& body) override;
  bool HasPassed(engine::Timestamp time) override;
  bool LeadsAfter(engine::Duration pause) { return StillLeadsAfter(pause, term_, writer_); }

 private:
  Store& store_;
  engine::Term& term_;
  engine::FencedWriter writer_;
  engine::Timestamp trusted_time_;
  engine::Deadline next_clock_read_ = engine::Deadline::After({});
};

struct Schedule {
  engine::Duration interval;
  engine::Duration lease_ttl = engine::kDefaultLeaseTtl;
};

// Leader runs `tick` as soon as a term begins, and then as PauseAfter says. Destruction cancels a
// tick that is under way.
class Leader : public LeaderJob {
 public:
  Leader(Store& store, Schedule schedule, std::function<absl::Status(TermStore&)> tick);
};

}  // namespace api::controller
