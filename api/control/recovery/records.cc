#include "api/control/recovery/records.h"

#include <algorithm>

#include "api/common/quoting.h"
#include "api/control/recovery/plan_resource.h"
#include "api/control/recovery/redo.h"
#include "engine/backend/stream_name.h"
#include "engine/base/guard.h"
#include "engine/base/random.h"
#include "projections/audit.h"
#include "projections/kill_list.h"

namespace api::recovery {
namespace {

using projections::Loss;
using projections::Recovery;

constexpr std::string_view kForeign = "foreign";

absl::StatusOr<const Recovery*> ReadRecovery(const engine::DecideContext& context) {
  context.footprint.ReadPrefix(projections::FactOf(Recovery::kStream, ""));
  return engine::ImageIn<Recovery>(context.view);
}

// Returns the last transaction of each lost branch: of the first one, and of the newest 100.
std::map<std::string, engine::Tx> LostBranches(const Comparison& comparison) {
  constexpr std::size_t kMostBranches = 100;
  std::map<std::string, engine::Tx> ends;
  engine::Tx end = comparison.kept->tx;
  do {
    const engine::Branch& branch = projections::LineageIn(*comparison.kept).BranchAt(end);
    if (ends.size() < kMostBranches || branch.tx <= Next(comparison.fork.latest)) {
      ends[branch.id] = end;
    }
    end = engine::Tx{std::max<std::uint64_t>(Raw(branch.tx), 1) - 1};
  } while (end > comparison.fork.latest);
  return ends;
}

// Replicas have seen different parts of a lost history, but all of them have seen its first branch.
std::optional<Loss> RecordedLoss(const Comparison& comparison, const engine::View& view) {
  const auto lost = LostBranches(comparison);
  for (const Loss& loss : LossesOnlyIn(view, *comparison.kept)) {
    const auto is_named = [&loss](const auto& end) { return loss.branches.contains(end.first); };
    const bool may_be_same = !comparison.is_foreign || loss.denials == kForeign;
    if (may_be_same && (loss.branches.empty() || std::ranges::any_of(lost, is_named))) {
      return loss;
    }
  }
  // If rows vanish within one incarnation, a state can have the record of its own loss.
  const std::vector<Loss> known = KeptImage<Recovery>(*comparison.kept).Losses();
  const bool is_own =
      !comparison.is_foreign && !known.empty() && known.back().recorded_at > comparison.head.at;
  return is_own ? std::optional(known.back()) : std::nullopt;
}

bool HasEntryOf(const Loss& loss, const engine::View& audit) {
  // A partial state has no index of its older entries.
  if (audit.Find(schemas::kAuditStream)->is_partial && loss.recorded_at < audit.at) {
    return true;
  }
  const auto& trail = KeptImage<projections::AuditTrail>(audit);
  return std::ranges::any_of(trail.index().BlockStarts(), [&](std::uint64_t first) {
    const auto last = std::min(first + projections::AuditIndex::kBlockEntries - 1, trail.total());
    return first <= last && trail.index().Has(last) &&
           !trail.index().Candidates({.target = loss.id}, first, last).empty();
  });
}

// A state of the audit has no lineage. Any loss that was recorded after it counts as its own.
bool IsRecorded(const LossReport& report, const Loss& newest, const engine::View& view) {
  if (report.comparison != nullptr) {
    return RecordedLoss(*report.comparison, view).has_value();
  }
  return report.audit && !HasEntryOf(newest, *report.audit) &&
         (newest.recorded_after >= report.audit_now->tx || HasEntryOf(newest, *report.audit_now));
}

void WidenLoss(const Comparison& comparison, Loss& loss) {
  loss.common = std::ranges::max(loss.common, comparison.common, {}, &HistoryPoint::tx);
  loss.head = std::ranges::max(loss.head, comparison.head, {}, &HistoryPoint::tx);
  for (const auto& [id, end] : LostBranches(comparison)) {
    loss.branches.try_emplace(id);
  }
  for (const engine::StreamId stream : comparison.lost_streams) {
    std::string name = engine::NameInCatalogue(schemas::Streams(), stream);
    if (std::ranges::count(loss.streams, name) == 0) {
      loss.streams.push_back(std::move(name));
    }
  }
}

// The list has one write for each key.
bool Supersedes(const LostWrite& write, const LostWrite& listed) {
  const std::optional<std::int64_t> ours = LostGenerationOf(write);
  const std::optional<std::int64_t> theirs = LostGenerationOf(listed);
  return GUARD_AGAINST("recovery.higher-generation", ours && theirs && ours != theirs)
             ? ours > theirs
             : listed.lost_at <= write.lost_at;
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
  if (GUARD_AGAINST("recovery.foreign", comparison.is_foreign)) {
    return kForeign;
  }
  const engine::View& kept = *comparison.kept;
  const auto* waiver = KeptImage<Recovery>(view).FindWaiver();
  const auto* known = KeptImage<Recovery>(kept).FindWaiver();
  // A waiver that the kept state has is for an earlier loss.
  if (waiver == nullptr || (known != nullptr && known->through() == waiver->through())) {
    return kReapplied;
  }
  const std::string& branch = projections::LineageIn(kept).newest().id;
  const bool is_named = !branch.empty() && waiver->branches() != nullptr &&
                        std::ranges::count(projections::TextsOf(*waiver->branches()), branch) > 0;
  // A history that began with a loss of its own may be younger than the waiver.
  const bool is_older =
      comparison.head.at.micros <= waiver->through() && LossesOnlyIn(kept, view).empty();
  return GUARD_AGAINST("recovery.waiver", is_named || is_older) ? "waived" : kReapplied;
}

// A loss stays open until its writes have left the list.
bool IsForeignWrite(const projections::LostWrite& write, std::span<const Loss> losses) {
  return std::ranges::any_of(losses, [&write](const Loss& loss) {
    return loss.is_open && loss.denials == kForeign &&
           write.lost_at <= std::max(loss.head.at, loss.recorded_at);
  });
}

projections::LostBranch FindRecoveredPart(const Comparison& comparison, const engine::View& view) {
  const Loss loss = RecordedLoss(comparison, view).value_or(Loss());
  projections::LostBranch done;
  for (const auto& [id, branch] : loss.branches) {
    if (branch.listed_tx > done.listed_tx &&
        projections::LineageIn(*comparison.kept).BranchAt(branch.listed_tx).id == id) {
      done = branch;
    }
  }
  return done;
}

absl::StatusOr<engine::Proposal> ProposeLoss(const LossReport& report,
                                             const engine::DecideContext& context) {
  constexpr std::size_t kMostLosses = 100;
  ASSIGN_OR_RETURN(const Recovery* recovery, ReadRecovery(context));
  engine::Proposal proposal;
  const std::vector<Loss> earlier = recovery->Losses();
  if (GUARD_AGAINST("recovery.one-entry",
                    !earlier.empty() && IsRecorded(report, earlier.back(), context.view))) {
    return proposal;
  }
  Loss loss{.id = engine::NewUuidV7(context.clock, engine::SystemRandom()),
            .denials = std::string(report.audit ? kReapplied : "unknown"),
            .recorded_at = context.clock,
            .recorded_after = std::max(context.view.tx, report.audit_now->tx)};
  engine::AuditDraft entry{kRecoveryActor, "history.lost", loss.id};
  if (report.audit) {
    const auto& trail = KeptImage<projections::AuditTrail>(*report.audit);
    entry.details = {{"lostAuditSeq", std::to_string(trail.total())},
                     {"lostAuditHead", trail.head()}};
    loss.head = {report.audit->tx, report.audit->at};
    loss.streams = {"audit"};
  }
  if (report.comparison != nullptr) {
    loss.denials = FateOfDenials(*report.comparison, context.view);
    WidenLoss(*report.comparison, loss);
  }
  DescribeLoss(loss, entry);
  proposal.audit = std::move(entry);
  proposal.records.push_back(recovery->Draft(loss, context.footprint));
  if (earlier.size() >= kMostLosses) {
    proposal.records.push_back(recovery->DraftLossRemoval(earlier.front().id, context.footprint));
  }
  return proposal;
}

absl::StatusOr<engine::Proposal> ProposeWaiver(std::span<const Comparison> comparisons,
                                               const Order& order,
                                               const engine::DecideContext& context) {
  ASSIGN_OR_RETURN(const Recovery* recovery, ReadRecovery(context));
  const auto* last = recovery->FindWaiver();
  engine::Timestamp through = std::max(context.now, {last == nullptr ? 0 : last->through() + 1});
  std::vector<std::string> branches;
  for (const Comparison& comparison : comparisons) {
    through = std::max(through, comparison.kept->at);
    std::ranges::transform(LostBranches(comparison), std::back_inserter(branches),
                           [](const auto& end) { return end.first; });
  }
  return engine::Proposal{
      .records = {recovery->DraftWaiver(through, branches, context.footprint)},
      .audit = engine::AuditDraft{.actor = kRecoveryActor,
                                  .action = "recovery.waive",
                                  .details = {{"through", engine::FormatTimestamp(through)},
                                              {"user", order.user},
                                              {"reason", order.reason}}}};
}

// The version counts the stream's records, so it takes records that every release skips.
absl::StatusOr<engine::Proposal> ProposeKillVersion(const engine::View& kept,
                                                    const engine::DecideContext& context) {
  using projections::KillList;
  constexpr std::uint64_t kMostRecords = 10'000;
  engine::Proposal proposal;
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
  std::optional<Loss> loss = RecordedLoss(comparison, context.view);
  engine::Proposal proposal;
  const projections::LostBranch done = FindRecoveredPart(comparison, context.view);
  if (!loss || done.listed_tx >= comparison.kept->tx) {
    return proposal;
  }
  for (const LostWrite& write : writes) {
    const schemas::LostWrite* listed = recovery->FindWrite(write.id);
    // A person may have decided already on what a replica that saw less has listed.
    const bool is_new = GUARD("recovery.listed-once", !done.Has(write.row));
    if (is_new && (listed == nullptr || Supersedes(write, LostWrite::From(*listed)))) {
      proposal.records.push_back(recovery->Draft(write, context.footprint));
    }
  }
  // Another replica may have the streams that this state lacks.
  const bool is_whole = GUARD("recovery.whole-state", comparison.kept->Whole().ok());
  if (writes.empty() && !comparison.is_partial && is_whole) {
    WidenLoss(comparison, *loss);
    for (const auto& [id, end] : LostBranches(comparison)) {
      loss->branches[id].listed_tx = std::max(loss->branches[id].listed_tx, end);
    }
    auto& positions =
        loss->branches[projections::LineageIn(*comparison.kept).newest().id].listed_positions;
    for (const engine::StreamView& stream : comparison.kept->streams) {
      positions.resize(Raw(stream.stream));
      positions.push_back(Raw(stream.position));
    }
    loss->listed_through = comparison.head.at;
    proposal.records.push_back(recovery->Draft(*loss, context.footprint));
  }
  return proposal;
}

}  // namespace api::recovery
