#include "api/control/audit/export/signer.h"

#include "api/identity/secrets.h"
#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "projections/audit.h"
#include "projections/audit_debts.h"

namespace api {
namespace {

constexpr int kEntriesVerifiedAtOnce = 1000;
constexpr engine::Duration kSigningRetry = std::chrono::seconds(30);
// Halos' verifier remembers only this many entries, the checkpoint included.
constexpr std::uint64_t kCheckpointWindow = 256;

// Returns `verified` while that is within the window, and otherwise the newest entry. Verifying
// again instead would never end under steady load.
absl::StatusOr<AuditCursor> ChooseHeadToSign(const AuditCursor& verified,
                                             const engine::DecideContext& context) {
  // Any number of them could come before the checkpoint.
  if (!projections::StoredAuditDebts().Oldest(context.view, 1).empty()) {
    return absl::UnavailableError("audit entries are still owed");
  }
  const std::uint64_t newest = Raw(context.audit_tail->position);
  if (newest < verified.seq) {
    return absl::AbortedError("the store has lost the entries that were verified");
  }
  if (GUARD("heads.window", newest + 1 - verified.seq < kCheckpointWindow)) {
    return verified;
  }
  return AuditCursor{newest, engine::AuditHash(context.audit_tail->last_payload.view())};
}

}  // namespace

HeadSigner::HeadSigner(Store& store, Ed25519Key key, engine::Duration interval,
                       engine::Duration lease_ttl)
    : store_(store),
      key_(std::move(key)),
      interval_(interval),
      job_(store, {"audit-signing", lease_ttl}, std::bind_front(&HeadSigner::Lead, this)) {}

void HeadSigner::Lead(engine::Term& term) {
  engine::FencedWriter writer(store_.committer(), term.fence());
  engine::Duration pause = {};
  while (StillLeadsAfter(pause, term, writer)) {
    const absl::Status status = SignIfMoved(term, writer);
    pause = status.ok() ? interval_ : std::min(interval_, kSigningRetry);
    if (!status.ok() && term.valid()) {
      ++failed_;
      engine::Log(engine::Severity::kError, "the audit head was not signed",
                  {{"error", engine::MessageOf(status)}});
    }
  }
}

absl::Status HeadSigner::SignIfMoved(engine::Term& term, engine::FencedWriter& writer) {
  ASSIGN_OR_RETURN(const engine::ViewPtr audit, CatchUpInTerm(store_.audit(), term));
  ASSIGN_OR_RETURN(const auto last, FindSignedHead(*audit, store_.journal()));
  // The last checkpoint alone does not call for another.
  if (!GUARD("heads.moved", AuditTotal(*audit) > (last ? last->seq + 1 : 0))) {
    return absl::OkStatus();
  }
  SignedHead head = last.value_or(SignedHead());
  if (head.key_id == SigningKeyId(key_) && !head.IsSignedBy(key_)) {
    return absl::DataLossError("the signature of the newest signed head does not verify");
  }
  ASSIGN_OR_RETURN(const auto* trail, engine::ImageIn<projections::AuditTrail>(*audit));
  // A replica without the key may have cut the entry that the last checkpoint names.
  const AuditCursor from =
      head.seq < trail->cut().through ? AuditCursor() : AuditCursor{head.seq, head.head};
  ASSIGN_OR_RETURN(const AuditCursor end, VerifyToEnd(from, *audit, term));
  if (!last) {
    head.log = engine::ToHex(RandomBytes(16));
  }
  // The entry's time and place are known only under the journal's lock.
  const auto sign = [&](const engine::DecideContext& context,
                        const engine::InTerm&) -> absl::StatusOr<engine::Proposal> {
    ASSIGN_OR_RETURN(const AuditCursor chosen, ChooseHeadToSign(end, context));
    head.seq = chosen.seq;
    head.head = chosen.hash;
    if (!last) {
      head.since = Raw(context.audit_tail->position) + 1;
    }
    head.time = engine::FormatTimestamp(context.clock);
    ASSIGN_OR_RETURN(engine::AuditDraft entry, head.SignWith(key_));
    return engine::Proposal{
        .records = {}, .audit = std::move(entry), .handling = {.audits_alone = true}};
  };
  RETURN_IF_ERROR(writer.Write(sign, ExportDeadline()).status);
  ++signed_;
  return absl::OkStatus();
}

absl::StatusOr<AuditCursor> HeadSigner::VerifyToEnd(AuditCursor cursor, const engine::View& audit,
                                                    const engine::Term& term) {
  while (term.valid()) {
    ASSIGN_OR_RETURN(const auto entries,
                     ReadChainAfter(cursor, kEntriesVerifiedAtOnce, audit, store_.journal()));
    if (entries.empty()) {
      return cursor;
    }
    cursor = {entries.back().seq, entries.back().hash};
  }
  return absl::CancelledError("the term has ended");
}

void HeadSigner::AddMetrics(Samples& samples) const {
  job_.AddMetrics(samples);
  samples.Counter("halo_audit_heads_signed_total", "Audit heads that this process signed.",
                  signed_.load());
  samples.Counter("halo_audit_signing_errors_total", "Attempts to sign the audit head that failed.",
                  failed_.load());
}

}  // namespace api
