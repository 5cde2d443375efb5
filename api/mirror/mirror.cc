#include "api/mirror/mirror.h"

#include <absl/strings/str_format.h>

#include "api/dispatch/masked_answers.h"
#include "api/mirror/changes.h"
#include "api/mirror/masked_rows.h"
#include "engine/base/backoff.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/random.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "projections/lineage.h"

namespace api::mirror {
namespace {

// The writes of this time share one transaction of the mirror.
constexpr engine::Duration kMirrorPause = std::chrono::milliseconds(100);
// Damage does not go by itself, and each attempt may send most of the audit in vain.
constexpr engine::Duration kMirrorPauseAfterDamage = std::chrono::minutes(1);
// An idle leader writes the position this often, or three times in a shorter lease.
constexpr engine::Duration kMirrorCheckInterval = std::chrono::seconds(1);
// A writer that has missed this many checks counts as gone.
constexpr int kMirrorMissedChecks = 3;

absl::Status MirrorOfOtherStore(const MirrorClaim& claim) {
  return absl::FailedPreconditionError(
      "the mirror belongs to another store" +
      (claim.store_id.empty() ? "" : " (" + claim.store_id + ")") +
      "; give this one another database, or stop the other and run `delete from "
      "halo_mirror.position`");
}

// Returns the id that the mirror has after the cut. A backup from before the store's first id
// passes by the key of its cursors alone, and leaves the id as it is.
absl::StatusOr<std::string> MirrorOwnerAfter(const MirrorClaim& claim, const MirrorCut& cut) {
  const std::string& id = projections::StoreIdIn(*cut.main);
  if (!GUARD("mirror.store-id", id.empty() || claim.store_id.empty() || id == claim.store_id)) {
    return MirrorOfOtherStore(claim);
  }
  return id.empty() ? claim.store_id : id;
}

}  // namespace

// One term. It remembers nothing about the tables: each transaction starts from the position that
// it finds there, so a lost commit and a restored or emptied database need no care of their own.
class Mirror::Leadership {
 public:
  Leadership(Mirror& mirror, KindCatalog& kinds, engine::Term& term, engine::Duration lease_ttl)
      : mirror_(mirror),
        kinds_(kinds),
        store_(kinds.store()),
        term_(term),
        lease_ttl_(lease_ttl),
        check_interval_(std::min(kMirrorCheckInterval, lease_ttl / kMirrorMissedChecks)),
        silence_(check_interval_ * kMirrorMissedChecks),
        token_(absl::StrFormat("%d-%016x", term.fence().token, engine::SystemRandom().NextU64())) {}

  void Run() {
    mirror_.current_at_ = engine::SystemClock().SinceBoot();
    for (engine::Duration pause = {}; !term_.WaitUntilEnded(engine::Deadline::After(pause));) {
      const absl::Status status = IsDue() ? Step() : absl::OkStatus();
      pause = PauseAfter(status, pause);
      if (!status.ok()) {
        session_.reset();
        next_check_ = engine::Deadline::After({});
      }
      if (term_.valid()) {
        Report(status);
      }
    }
    mirror_.current_at_ = engine::Duration::zero();
  }

 private:
  engine::Duration PauseAfter(const absl::Status& step, engine::Duration last) const {
    if (absl::IsDataLoss(step)) {
      return kMirrorPauseAfterDamage;
    }
    return step.ok() ? kMirrorPause : engine::NextPause(last, kMirrorPause, silence_);
  }

  // Commits and wake-ups keep the last views current, so this asks nobody.
  bool IsDue() const {
    return next_check_.HasPassed() || store_.main().Last()->tx > tx_ ||
           store_.audit().Last()->tx > tx_;
  }

  absl::Status Step() {
    RETURN_IF_ERROR(AwaitBackfillInTerm(store_.audit(), term_));
    if (session_ == nullptr) {
      ASSIGN_OR_RETURN(session_, mirror_.connect_([this] { return term_.valid(); }));
    }
    MirrorTransaction transaction(*session_);
    ASSIGN_OR_RETURN(const MirrorClaim claim, transaction.Begin(silence_));
    // A new term inherits the lag of the last one.
    const engine::Duration written_at = engine::SystemClock().SinceBoot() - claim.age;
    if (written_at < mirror_.current_at_.load()) {
      mirror_.current_at_ = written_at;
    }
    ASSIGN_OR_RETURN(engine::Cursors from, Admit(claim));
    // The cut is taken under the mirror's lock, so it is never older than the position there.
    const engine::Duration began = engine::SystemClock().SinceBoot();
    ASSIGN_OR_RETURN(const MirrorCut cut, MirrorCut::Take(kinds_, term_));
    ASSIGN_OR_RETURN(const std::string owner, MirrorOwnerAfter(claim, cut));
    if (std::exchange(masked_kinds_, cut.kinds) != cut.kinds) {
      masking_ = FingerprintOfMasking(*cut.kinds, MaskedWords());
    }
    if (claim.masking != masking_) {
      std::erase_if(from, [](const auto& at) { return at.stream == schemas::kResourcesStream; });
    }
    ASSIGN_OR_RETURN(const MirrorChanges changes,
                     WriteMirrorChanges(store_, from, cut, transaction));
    RETURN_IF_ERROR(
        transaction.Commit({cut.tx, cut.at, token_,
                            store_.cursors().Show({cut.tx, changes.cursors}), owner, masking_}));
    tx_ = cut.tx;
    next_check_ = engine::Deadline::After(check_interval_);
    mirror_.current_at_ = began;
    mirror_.refills_ += changes.refilled.empty() ? 0 : 1;
    for (const std::string& stream : changes.refilled) {
      engine::Log(engine::Severity::kInfo, "mirror filled anew", {{"stream", stream}});
    }
    return absl::OkStatus();
  }

  // Decides whether this term may write, and returns where the tables are.
  //
  // Tokens are compared for equality, because a restore or a move of the store can lower them. A
  // term replaces another's token only once that one has stopped writing, and only if the store
  // confirms the lease while the mirror is locked.
  absl::StatusOr<engine::Cursors> Admit(const MirrorClaim& claim) {
    const std::optional<HistoryCursor> cursor = store_.cursors().Read(claim.cursor);
    if (GUARD_AGAINST("mirror.same-store", !cursor && !claim.cursor.empty())) {
      return MirrorOfOtherStore(claim);
    }
    if (claim.lease_token != token_) {
      if (!GUARD("mirror.token", claim.is_silent)) {
        return absl::AlreadyExistsError("another term of the lease still writes the mirror");
      }
      ASSIGN_OR_RETURN(const engine::LeaseAnswer lease,
                       store_.engine().leases().Renew(term_.fence(), lease_ttl_,
                                                      engine::Deadline::After(check_interval_)));
      if (!GUARD("mirror.lease", lease.held)) {
        return absl::AlreadyExistsError("this replica has lost the mirror's lease");
      }
    }
    return cursor && GUARD("mirror.new-tables", !claim.lacked_tables) ? cursor->streams
                                                                      : engine::Cursors();
  }

  // Logs each cause once. Waiting for another term is part of every handover, so it is no error.
  void Report(const absl::Status& status) {
    const bool is_error = !status.ok() && !absl::IsAlreadyExists(status);
    mirror_.errors_ += is_error ? 1 : 0;
    if (std::exchange(reported_, status) == status) {
      return;
    }
    if (status.ok()) {
      engine::Log(engine::Severity::kInfo, "mirror is current again");
    } else {
      engine::Log(is_error ? engine::Severity::kWarning : engine::Severity::kInfo,
                  "mirror was not updated", {{"error", engine::MessageOf(status)}});
    }
  }

  Mirror& mirror_;
  KindCatalog& kinds_;
  Store& store_;
  engine::Term& term_;
  const engine::Duration lease_ttl_;
  const engine::Duration check_interval_;
  const engine::Duration silence_;
  // A copy of the store can grant the same number, so the token has a random part.
  const std::string token_;
  std::unique_ptr<engine::SqlSession> session_;
  engine::Tx tx_ = engine::Tx::kBeforeFirst;
  engine::Deadline next_check_ = engine::Deadline::After({});
  absl::Status reported_;
  KindsPtr masked_kinds_;
  std::string masking_;  // It is the fingerprint for those kinds.
};

void Mirror::Start(Host& host) {
  job_ =
      &host.Keep<LeaderJob>(host.store, LeaderJob::Options{"mirror", host.lease_ttl, "mirror"},
                            [this, &kinds = host.kinds, ttl = host.lease_ttl](engine::Term& term) {
                              Leadership(*this, kinds, term, ttl).Run();
                            });
}

void Mirror::AddMetrics(Samples& samples) const {
  const engine::Duration current_at = current_at_;
  const std::chrono::duration<double> lag = engine::SystemClock().SinceBoot() - current_at;
  samples.Gauge("halo_mirror_lag_seconds",
                "The age of the state in the SQL mirror; 0 on a replica without its lease.",
                current_at == engine::Duration::zero() ? 0 : lag.count());
  samples.Counter("halo_mirror_errors_total", "Updates of the SQL mirror that failed.",
                  errors_.load());
  samples.Counter("halo_mirror_refills_total", "Updates of the SQL mirror that filled tables anew.",
                  refills_.load());
  if (const LeaderJob* job = job_) {
    job->AddMetrics(samples);
  }
}

}  // namespace api::mirror
