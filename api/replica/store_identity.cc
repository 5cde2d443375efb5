#include "api/replica/store_identity.h"

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/reason.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"
#include "projections/lineage.h"

namespace api {
namespace {

std::string IdOrNone(const std::string& id) {
  return id.empty() ? kNoStoreId : id;
}

Flag::Setter StoreIdTo(std::string& out, bool takes_none) {
  return [&out, takes_none](const std::string& text) {
    out = engine::LowerCase(engine::Trim(text, " \t\r\n"));
    return IsStoreId(out) || out.empty() || (takes_none && out == kNoStoreId)
               ? absl::OkStatus()
               : absl::InvalidArgumentError(
                     std::string("must be an id that `halo store id` printed") +
                     (takes_none ? ", or none" : ""));
  };
}

}  // namespace

bool IsStoreId(std::string_view text) {
  constexpr std::size_t kUuidLength = 36;
  return text.size() == kUuidLength &&
         text.find_first_not_of("0123456789abcdef-") == std::string_view::npos;
}

std::vector<Flag> StoreIdentityFlags(KeepingOptions& options) {
  return {
      {{"expect-store", "", "", "ID", "serve only the store with this id, and no empty one"},
       StoreIdTo(options.expected_store, false)},
      {{"accept-store", "", "", "ID", "leave the known store for this one; none: it has no id yet"},
       StoreIdTo(options.accepted_store, true)}};
}

void StoreIdentity::Begin(const engine::View& loaded, bool has_lost_states) {
  const engine::MutexLock lock(mutex_);
  awaits_comparison_ = has_lost_states;
  if (has_lost_states) {
    return;
  }
  known_ = expected_;
  if (GUARD("identity.expected", MeetsExpectation(projections::StoreIdIn(loaded)))) {
    loaded_ = std::make_shared<engine::View>(loaded);
    Admit(loaded);
  }
}

void StoreIdentity::Attach(engine::Follower& main, engine::Follower& audit, KeptStates& kept) {
  states_ = &kept;
  main_ = &main;
  audit_ = &audit;
  main.SetStoreCheck(std::bind_front(&StoreIdentity::CheckMain, this));
  audit.SetStoreCheck(std::bind_front(&StoreIdentity::CheckAudit, this));
}

bool StoreIdentity::NoteDrop(bool is_main, const engine::View& view) {
  const engine::MutexLock lock(mutex_);
  if (!is_main) {
    // The main lane may have noticed first, so the view's refusal does not tell.
    return std::exchange(is_audit_own_, false);
  }
  ++drops_;
  admitted_.reset();
  awaits_comparison_ = awaits_comparison_ || view.refusal.ok();
  return view.refusal.ok();
}

void StoreIdentity::KeepLastOwnState() {
  engine::ViewPtr state;
  {
    const engine::MutexLock lock(mutex_);
    state = last_own_;
  }
  if (state == nullptr) {
    return;
  }
  NoteKept(state);
  main_->Withhold();
  states_->Add({true, state});
  const engine::MutexLock lock(mutex_);
  last_own_ = nullptr;
}

std::uint64_t StoreIdentity::drops() const {
  const engine::MutexLock lock(mutex_);
  return drops_;
}

std::string StoreIdentity::known_id() const {
  const engine::MutexLock lock(mutex_);
  return known_;
}

// A state that was dropped during a recovery may lack the denials of the one before it.
void StoreIdentity::NoteKept(const engine::ViewPtr& view) {
  const engine::MutexLock lock(mutex_);
  const engine::ViewPtr earlier = kept_.lock();
  if (earlier == nullptr || (!view->is_recovering && view->at >= earlier->at)) {
    kept_ = view;
  }
}

engine::ViewPtr StoreIdentity::kept_state() const {
  const engine::MutexLock lock(mutex_);
  return kept_.lock();
}

void StoreIdentity::Decide(std::uint64_t drops, const engine::View& now, const std::string& kept_id,
                           bool is_same_store) {
  {
    const engine::MutexLock lock(mutex_);
    if (drops != drops_ || refusal_.ok()) {
      return;
    }
    awaits_comparison_ = false;
    const std::string& id = projections::StoreIdIn(now);
    if (!kept_id.empty() && MeetsExpectation(kept_id)) {
      known_ = kept_id;
    }
    if (is_same_store && (MeetsExpectation(kept_id) || id == expected_)) {
      Admit(now);
    }
  }
  main_->CheckStoreAgain();
}

bool StoreIdentity::MeetsExpectation(const std::string& id) const {
  return has_served_ || expected_.empty() || id == expected_;
}

void StoreIdentity::Admit(const engine::View& view) {
  const std::string& id = projections::StoreIdIn(view);
  admitted_ = id;
  known_ = id.empty() ? known_ : id;
  admitted_tx_ = view.tx;
}

absl::Status StoreIdentity::Judge(const engine::View& view) {
  const engine::Branch& newest = projections::LineageIn(view).newest();
  const std::string& id = newest.store_id;
  const bool is_known = !id.empty() && id == known_;
  // An older release's snapshot has no lineage, even if the store had an id by then.
  const bool is_detached_since = newest.is_detached && admitted_tx_ != engine::Tx::kBeforeFirst &&
                                 projections::LineageIn(view).BranchAt(admitted_tx_).store_id != id;
  const bool has_got_id =
      admitted_ == "" && MeetsExpectation(id) && GUARD("identity.detached", !is_detached_since);
  const engine::StreamView& lineage = *view.Find(schemas::kLineageStream);
  if (lineage.rebuilding != engine::Rebuilding::kNo) {
    return lineage.health;
  }
  if (!GUARD("identity.other-store", is_known || admitted_ == id || has_got_id)) {
    if (awaits_comparison_) {
      return view.Whole().ok() ? engine::RecoveringError() : view.Whole();
    }
    if (accepted_ != IdOrNone(id)) {
      std::string own = known_.empty() ? expected_ : known_;
      if (const engine::ViewPtr kept = kept_.lock(); own == id) {
        own = kept == nullptr ? "" : projections::StoreIdIn(*kept);
      }
      return WithReason(
          engine::Reason::kOtherStore,
          absl::UnavailableError(absl::StrFormat(
              "the store has %s, but this server belongs to %s; bring that store back, or start "
              "the server with --accept-store %s, which takes none of its denials over",
              id.empty() ? "no id" : "the id " + id, own.empty() ? "another store" : "store " + own,
              IdOrNone(id))));
    }
    // With the former id, other replicas would take this store for their own.
    known_ = "";
  }
  Admit(view);
  has_served_ = true;
  awaits_comparison_ = false;
  return absl::OkStatus();
}

absl::Status StoreIdentity::CheckMain(const engine::View& view) {
  absl::Status refusal;
  {
    const engine::MutexLock lock(mutex_);
    refusal = last_own_ == nullptr ? Judge(view) : refusal_;
    const engine::ViewPtr loaded = std::exchange(loaded_, nullptr);
    if (GUARD_AGAINST("identity.last-own", admitted_ && !refusal.ok()) &&
        engine::ReasonOf(refusal) == engine::Reason::kOtherStore) {
      admitted_.reset();
      last_own_ = loaded != nullptr ? loaded : main_->ViewForWriters();
      states_->Wake();
    }
    if (std::exchange(refusal_, refusal) == refusal) {
      return refusal;
    }
  }
  if (engine::ReasonOf(refusal) == engine::Reason::kOtherStore) {
    engine::Log(engine::Severity::kError, "refused the store",
                {{"why", engine::MessageOf(refusal)}});
  }
  audit_->CheckStoreAgain();
  return refusal;
}

absl::Status StoreIdentity::CheckAudit(const engine::View& view) {
  const engine::MutexLock lock(mutex_);
  is_audit_own_ = is_audit_own_ || (refusal_.ok() && view.Whole().ok());
  return refusal_;
}

}  // namespace api
