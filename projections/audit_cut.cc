#include "projections/audit_cut.h"

#include <absl/strings/str_format.h>

#include "engine/audit/audit_text.h"
#include "engine/base/guard.h"

namespace projections {
namespace {

constexpr char kCutFloorDetail[] = "halo.floor";

}  // namespace

std::optional<AuditCut> AuditCut::In(std::uint64_t seq, engine::Timestamp time,
                                     const engine::AuditDraft& what) {
  if (what.action != kAuditCutAction || !GUARD("cut.actor", what.actor == kRetentionActor)) {
    return std::nullopt;
  }
  auto details = what.details;
  engine::AuditReader number(details["through"]);
  const std::uint64_t through = number.Number().value_or(0);
  const std::optional<engine::Timestamp> cutoff = engine::ParseTimestamp(details["cutoff"]);
  if (!number.AtEnd() || through == 0 || through >= seq || !cutoff ||
      !GUARD("cut.old-enough",
             std::chrono::microseconds(time.micros - cutoff->micros) >= kMinAuditRetention)) {
    return std::nullopt;
  }
  return AuditCut{.through = through,
                  .through_hash = details["throughHash"],
                  .cutoff = *cutoff,
                  .seq = seq,
                  .is_own = details.contains(kCutFloorDetail)};
}

engine::AuditDraft AuditCut::Draft() const {
  return {.actor = kRetentionActor,
          .action = kAuditCutAction,
          .details = {{"through", std::to_string(through)},
                      {"throughHash", through_hash},
                      {"cutoff", engine::FormatTimestamp(cutoff)},
                      {kCutFloorDetail, std::to_string(through + 1)}}};
}

std::string_view CutEvidence::Fault() const {
  if (has_other_hash) {
    return "its throughHash is not the hash of the entry that it names";
  }
  return has_entry_after_cutoff ? "it cuts entries that are later than its cutoff" : "";
}

void AuditStart::Take(std::uint64_t seq, engine::Timestamp time, const engine::AuditDraft& what,
                      std::string_view prev) {
  if (first_ == 0) {
    first_ = seq;
    prev_ = prev;
  }
  if (first_ == 1 || cut_) {
    return;
  }
  std::optional<AuditCut> cut = AuditCut::In(seq, time, what);
  // The rows go in steps, so a chain may still have some of the entries that its cut names.
  if (cut && GUARD("cut.no-further", cut->through + 1 >= first_) &&
      GUARD("cut.hash", cut->through + 1 != first_ || cut->through_hash == prev_)) {
    cut_ = std::move(cut);
  }
}

absl::Status AuditStart::Check() const {
  if (GUARD("cut.has-entry", first_ <= 1 || cut_.has_value())) {
    return absl::OkStatus();
  }
  return absl::DataLossError(absl::StrFormat(
      "the audit starts at seq %d, and no entry %s accounts for all entries before it", first_,
      kAuditCutAction));
}

}  // namespace projections
