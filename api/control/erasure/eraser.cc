#include "api/control/erasure/eraser.h"

#include "api/control/shared/erasures.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api {
namespace {

// This row has the mark of the erasures after which the free space was cleared.
constexpr char kClearedSpaceKey[] = "erasure-cleared";

engine::Deadline EraserDeadline() {
  return engine::Deadline::After(std::chrono::seconds(10));
}

}  // namespace

// The store outlives the eraser, and so do the tasks that wait for its next look.
struct Eraser::Link {
  engine::Mutex mutex;
  Eraser* eraser ABSL_GUARDED_BY(mutex) = nullptr;
};

Eraser::Eraser(Store& store, engine::Duration lease_ttl)
    : store_(store), lease_ttl_(lease_ttl), link_(std::make_shared<Link>()) {
  const engine::MutexLock lock(link_->mutex);
  link_->eraser = this;
  LookAgain(store, link_);
}

Eraser::~Eraser() {
  is_stopping_ = true;
  const engine::MutexLock lock(link_->mutex);
  link_->eraser = nullptr;
}

void Eraser::LookAgain(Store& store, const std::shared_ptr<Link>& link) {
  store.runtime().AfterNextLook([&store, link] {
    const engine::MutexLock lock(link->mutex);
    if (link->eraser != nullptr) {
      link->eraser->Look();
      LookAgain(store, link);
    }
  });
}

std::function<absl::Status()> Eraser::GoOnUntil(engine::Deadline deadline) const {
  return [this, deadline] {
    return is_stopping_           ? absl::UnavailableError("the server is stopping")
           : deadline.HasPassed() ? absl::DeadlineExceededError("it takes too long for a request")
                                  : absl::OkStatus();
  };
}

void Eraser::Look() {
  const absl::StatusOr<ErasureState> state = ErasureStateIn(*store_.main().Last());
  if (!state.ok()) {
    return;
  }
  has_work_ = !state->unfinished.empty() || state->mark != cleaned_;
  if (GUARD("erasure.resumes", !has_work_) || is_working_ || !retry_at_.HasPassed()) {
    return;
  }
  is_working_ = true;
  const auto work = [this] {
    absl::Status status = Resume();
    // If another replica is at work, that is no failure.
    status = absl::IsAlreadyExists(status) ? absl::OkStatus() : status;
    status.Update(CleanFiles(GoOnUntil(engine::Deadline::Infinite())));
    if (!status.ok()) {
      engine::Log(engine::Severity::kWarning, "an erasure is unfinished and will be resumed",
                  {{"why", engine::MessageOf(status)}});
      retry_at_ = engine::Deadline::After(std::chrono::seconds(5));
    }
    is_working_ = false;
  };
  if (!background_.Run(work)) {
    is_working_ = false;
  }
}

absl::Status Eraser::Resume() {
  ASSIGN_OR_RETURN(ErasureState state, ErasureStateIn(*store_.main().Last()));
  if (state.unfinished.empty()) {
    return absl::OkStatus();
  }
  ErasureLease lease(store_, lease_ttl_, GoOnUntil(engine::Deadline::Infinite()));
  // The last holder of the lease may just have finished.
  const auto look = [&state](const engine::DecideContext& context,
                             const engine::InTerm& /*term*/) -> absl::StatusOr<StepDecision> {
    ASSIGN_OR_RETURN(state, ErasureStateIn(context.view));
    return StepDecision();
  };
  RETURN_IF_ERROR(lease.Run(look).status());
  if (state.unfinished.empty()) {
    return absl::OkStatus();
  }
  engine::Log(engine::Severity::kInfo, "resuming an erasure", {{"ids", state.unfinished.size()}});
  return FinishErasure(store_, ErasureSubject::OfKeys(state.unfinished), lease, "").status();
}

absl::Status Eraser::CleanFiles(const std::function<absl::Status()>& go_on) {
  const engine::MutexLock lock(cleaning_);
  ASSIGN_OR_RETURN(const ErasureState state, ErasureStateIn(*store_.main().Last()));
  if (state.mark != 0 && state.mark != cleaned_) {
    absl::Status status = store_.ReplaceSnapshotsBefore(state.clean_from);
    status.Update(ClearFreeSpace(state.mark, go_on));
    RETURN_IF_ERROR(status);
  }
  cleaned_ = state.mark;
  return absl::OkStatus();
}

absl::Status Eraser::ClearFreeSpace(std::uint64_t mark,
                                    const std::function<absl::Status()>& go_on) {
  engine::KeyValue& rows = store_.engine().key_value();
  ASSIGN_OR_RETURN(const auto cleared, rows.Get(kClearedSpaceKey, EraserDeadline()));
  if (GUARD("erasure.free-space", cleared && cleared->value == std::to_string(mark))) {
    return absl::OkStatus();
  }
  if (std::exchange(clearing_, mark) != mark) {
    cleared_pages_ = 0;
  }
  absl::StatusOr<std::uint64_t> next = cleared_pages_;
  do {
    cleared_pages_ = *next;
    RETURN_IF_ERROR(go_on());
    next = store_.engine().ClearFreeSpace(cleared_pages_, EraserDeadline());
  } while (next.value_or(0) != 0);
  // A file that cannot be cleared is reported once, because only its operator can help.
  if (next.ok() || absl::IsFailedPrecondition(next.status())) {
    RETURN_IF_ERROR(rows.Put(kClearedSpaceKey, std::to_string(mark), {}, EraserDeadline()));
  }
  return next.status();
}

}  // namespace api
