#include "api/controller/leader.h"

#include "api/export/chain.h"
#include "engine/base/status_macros.h"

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

Leader::Leader(Store& store, Schedule schedule, std::function<absl::Status(TermStore&)> tick)
    : store_(store),
      interval_(schedule.interval),
      tick_(std::move(tick)),
      elector_(store.engine().leases(), {.lease = "controller", .ttl = schedule.lease_ttl},
               [this](engine::Term& term) {
                 // The threads that keep the lease must not inherit the lower priority.
                 engine::Thread("controller", [&] {
                   engine::GiveWay();
                   Lead(term);
                 }).Join();
               }) {}

void Leader::Lead(engine::Term& term) {
  FencedStore store(store_, term);
  int failures = 0;
  do {
    failures = tick_(store).ok() ? 0 : failures + 1;
  } while (store.leads() &&
           !term.WaitUntilEnded(engine::Deadline::After(PauseAfter(failures, interval_))));
}

}  // namespace api::controller
