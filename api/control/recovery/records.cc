#include "api/control/recovery/records.h"

#include <algorithm>

#include "api/common/quoting.h"
#include "api/control/recovery/redo.h"
#include "engine/base/guard.h"
#include "engine/stream_name.h"
#include "projections/audit.h"
#include "projections/kill_list.h"

namespace api::recovery {
namespace {

using projections::Loss;
using projections::Recovery;

constexpr std::string_view kForeignDenials = "foreign";

absl::StatusOr<const Recovery*> ReadRecovery(const engine::DecideContext& context) {
  context.footprint.ReadPrefix(projections::FactOf(Recovery::kStream, ""));
  return engine::ImageIn<Recovery>(context.view);
}

// Returns null for a state of the audit lane.
const Recovery* KeptRecovery(const Comparison& comparison) {
  return comparison.kept->Find(Recovery::kStream) == nullptr
             ? nullptr
             : &KeptImage<Recovery>(*comparison.kept);
}

void WidenLoss(const Comparison& comparison, Loss& loss, engine::AuditDraft& entry) {
  if (loss.head.tx == engine::Tx::kBeforeFirst || comparison.common.tx > loss.common.tx) {
    loss.common = comparison.common;
  }
  if (comparison.head.at >= loss.head.at) {
    loss.head = comparison.head;
  }
  for (const engine::StreamId stream : comparison.lost_streams) {
    std::string name = engine::NameInCatalogue(schemas::Streams(), stream);
    if (std::ranges::count(loss.streams, name) == 0) {
      loss.streams.push_back(std::move(name));
    }
    if (stream == schemas::kAuditStream) {
      const auto& trail = KeptImage<projections::AuditTrail>(*comparison.kept);
      entry.details["lostAuditSeq"] = std::to_string(trail.total());
      entry.details["lostAuditHead"] = trail.head();
    }
  }
}

void DescribeLoss(const Loss& loss, engine::AuditDraft& entry) {
  entry.details["denials"] = loss.denials;
  if (loss.common.tx != engine::Tx::kBeforeFirst) {
    entry.details["commonTx"] = std::to_string(Raw(loss.common.tx));
    entry.details["commonTime"] = engine::FormatTimestamp(loss.common.at);
  }
  if (loss.head.tx != engine::Tx::kBeforeFirst) {
    entry.details["lostTx"] = std::to_string(Raw(loss.head.tx));
    entry.details["lostTime"] = engine::FormatTimestamp(loss.head.at);
    entry.details["streams"] = JoinTexts(loss.streams);
  }
}

}  // namespace

std::string_view FateOfDenials(const Comparison& comparison, const engine::View& view) {
  if (GUARD_AGAINST("recovery.foreign", comparison.is_foreign())) {
    return kForeignDenials;
  }
  const auto recovery = engine::ImageIn<Recovery>(view);
  const engine::Timestamp waived =
      recovery.ok() ? (*recovery)->WaivedThrough() : engine::Timestamp();
  // A waiver that the kept state has is for an earlier loss, whatever the clocks say.
  const Recovery* kept = KeptRecovery(comparison);
  const bool is_waived =
      waived >= comparison.head.at && (kept == nullptr || kept->WaivedThrough() != waived);
  return GUARD_AGAINST("recovery.waiver", is_waived) ? "waived" : kReapplied;
}

// Replicas have seen different parts of a lost history. They agree on the first loss that was
// recorded after the histories parted.
std::optional<Loss> RecordedLoss(const Comparison& comparison, const Recovery& recovery) {
  const Recovery* kept = KeptRecovery(comparison);
  for (const Loss& loss : recovery.Losses()) {
    // If rows vanish within one incarnation, a state can have the record of its own loss.
    const bool was_known =
        kept != nullptr && loss.recorded_at <= comparison.head.at &&
        kept->Lookup<projections::LossTable>(projections::LossTable::KeyFor(loss.id)) != nullptr;
    if (!was_known && (loss.denials == kForeignDenials) == comparison.is_foreign() &&
        comparison.common.tx <= loss.recorded_after) {
      return loss;
    }
  }
  return std::nullopt;
}

absl::StatusOr<engine::Proposal> ProposeLoss(const LossReport& report,
                                             const engine::DecideContext& context) {
  constexpr std::size_t kMostLosses = 100;
  ASSIGN_OR_RETURN(const Recovery* recovery, ReadRecovery(context));
  Loss loss{.id = report.id,
            .denials = report.comparisons.empty() ? "unknown" : "",
            .recorded_at = context.clock,
            .recorded_after = std::max(context.view.tx, report.audit_tx)};
  engine::AuditDraft entry{kRecoveryActor, "history.lost", loss.id};
  for (const Comparison& comparison : report.comparisons) {
    if (GUARD_AGAINST("recovery.one-entry", RecordedLoss(comparison, *recovery).has_value())) {
      continue;
    }
    if (loss.denials.empty()) {
      loss.denials =
          comparison.is_foreign() ? kForeignDenials : FateOfDenials(comparison, context.view);
    }
    if (comparison.is_foreign() == (loss.denials == kForeignDenials)) {
      WidenLoss(comparison, loss, entry);
    }
  }
  engine::Proposal proposal{.records = {}, .audit = {}, .outlives_audit = true};
  const std::vector<Loss> earlier = recovery->Losses();
  if (loss.denials.empty() || std::ranges::count(earlier, loss.id, &Loss::id) > 0) {
    return proposal;
  }
  DescribeLoss(loss, entry);
  proposal.audit = std::move(entry);
  proposal.records.push_back(recovery->Draft(loss, context.footprint));
  if (earlier.size() >= kMostLosses) {
    proposal.records.push_back(recovery->DraftLossRemoval(earlier.front().id, context.footprint));
  }
  return proposal;
}

absl::StatusOr<engine::Proposal> ProposeWaiver(engine::Timestamp through,
                                               const engine::DecideContext& context) {
  ASSIGN_OR_RETURN(const Recovery* recovery, ReadRecovery(context));
  through = std::max({through, context.now, {recovery->WaivedThrough().micros + 1}});
  return engine::Proposal{
      .records = {recovery->DraftWaiver(through, context.footprint)},
      .audit = engine::AuditDraft{.actor = kRecoveryActor,
                                  .action = "recovery.waive",
                                  .details = {{"through", engine::FormatTimestamp(through)}}},
      .outlives_audit = true};
}

// The version counts the stream's records, so it takes records that every release skips.
absl::StatusOr<engine::Proposal> ProposeKillVersion(const engine::View& kept,
                                                    const engine::DecideContext& context) {
  using projections::KillList;
  constexpr std::uint64_t kMostRecords = 10'000;
  engine::Proposal proposal{.records = {}, .audit = {}, .outlives_audit = true};
  const auto now = engine::ImageIn<KillList>(context.view);
  if (!now.ok()) {
    return proposal;  // A damaged list is shown to nobody.
  }
  context.footprint.ReadPrefix("kill/");
  const KillList& lost = KeptImage<KillList>(kept);
  bool is_same = lost.killed().size() == (*now)->killed().size();
  for (const projections::KilledPtr& kill : lost.killed()) {
    is_same = is_same && (*now)->Find(kill->name) != nullptr;
  }
  const std::uint64_t wanted = lost.version() + (is_same ? 0 : 1);
  if (GUARD("recovery.kill-version", (*now)->version() >= wanted)) {
    return proposal;
  }
  flatbuffers::FlatBufferBuilder body;
  const auto nothing = schemas::CreateRemoval(body, body.CreateString(""));
  const std::uint64_t count = std::min(wanted - (*now)->version(), kMostRecords);
  proposal.records.assign(count, {.stream = KillList::kStream,
                                  .key = {},
                                  .payload = Encode(body, nothing, schemas::Skippable::kYes)});
  context.footprint.Write("kill/");
  proposal.audit = {.actor = kRecoveryActor,
                    .action = "killswitch.version",
                    .details = {{"version", std::to_string((*now)->version() + count)}}};
  return proposal;
}

absl::StatusOr<engine::Proposal> ProposeListing(const Comparison& comparison,
                                                std::span<const LostWrite> writes,
                                                const engine::DecideContext& context) {
  ASSIGN_OR_RETURN(const Recovery* recovery, ReadRecovery(context));
  std::optional<Loss> loss = RecordedLoss(comparison, *recovery);
  engine::Proposal proposal;
  if (!loss || loss->listed_through >= comparison.head.at) {
    return proposal;
  }
  for (const LostWrite& write : writes) {
    const schemas::LostWrite* listed = recovery->FindWrite(write.id);
    // A person may have decided already on what a replica that saw less has listed.
    const bool is_new = write.at.micros == 0 || write.at > loss->listed_through;
    if (is_new && (listed == nullptr || listed->lost_at() < write.lost_at.micros)) {
      proposal.records.push_back(recovery->Draft(write, context.footprint));
    }
  }
  if (writes.empty()) {
    engine::AuditDraft unused;
    WidenLoss(comparison, *loss, unused);
    loss->listed_through = comparison.head.at;
    proposal.records.push_back(recovery->Draft(*loss, context.footprint));
  }
  return proposal;
}

}  // namespace api::recovery
