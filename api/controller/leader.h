// Leader runs the controller's ticks while this process holds the lease `controller`.

#pragma once

#include "api/controller/controller.h"
#include "api/dispatch/store.h"
#include "engine/elector.h"

namespace api::controller {

// FencedStore is the TermStore of a real store. Its arguments must outlive it.
class FencedStore final : public TermStore {
 public:
  FencedStore(Store& store, engine::Term& term)
      : store_(store), term_(term), writer_(store.committer(), term.fence()) {}

  bool leads() const override { return term_.valid() && !writer_.ended(); }
  absl::StatusOr<engine::ViewPtr> CatchUp() override;
  absl::StatusOr<engine::ViewPtr> Commit(const engine::FencedWriter::Body& body) override;

 private:
  Store& store_;
  engine::Term& term_;
  engine::FencedWriter writer_;
};

struct Schedule {
  engine::Duration interval;
  engine::Duration lease_ttl = std::chrono::seconds(15);
};

// Thread-safe. Destruction cancels a tick that is under way, and then releases the lease.
class Leader {
 public:
  // `tick` runs as soon as a term begins, and then as PauseAfter says.
  Leader(Store& store, Schedule schedule, std::function<absl::Status(TermStore&)> tick);

  const engine::Elector& elector() const { return elector_; }

 private:
  void Lead(engine::Term& term);

  Store& store_;
  const engine::Duration interval_;
  const std::function<absl::Status(TermStore&)> tick_;
  engine::Elector elector_;  // It is last because its thread uses the other members.
};

}  // namespace api::controller
