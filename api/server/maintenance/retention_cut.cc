// The half of RetentionSweep that cuts the audit.
//
// The entry `audit.retention` is the cut: every replica hides the prefix once it has folded the
// entry. The rows go at the next sweep, when no reader needs them and a signed head covers it.

#include <algorithm>
#include <string>

#include <absl/strings/str_format.h>

#include "api/control/audit/expected_head.h"
#include "api/control/audit/export/chain.h"
#include "api/control/audit/export/forwarder.h"
#include "api/dispatch/commit.h"
#include "api/server/maintenance/retention_sweep.h"
#include "engine/backend/reader.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/compaction/compactor.h"
#include "engine/compaction/trusted_clock.h"
#include "projections/audit.h"

namespace api {
namespace {

struct SlowestSink {
  std::string name;
  std::uint64_t received = UINT64_MAX;
};

absl::StatusOr<SlowestSink> FindSlowestSink(const engine::View& main,
                                            const RetentionOptions& options) {
  ASSIGN_OR_RETURN(std::set<std::string> names, StoredSinkNames(main));
  std::erase_if(names, [&options](const std::string& name) {
    return GUARD("retention.foreign-sinks", options.retired_sinks.contains(name));
  });
  names.insert(options.sinks.begin(), options.sinks.end());
  SlowestSink slowest;
  for (const std::string& name : names) {
    ASSIGN_OR_RETURN(const SinkState state, ReadSinkState(main, name));
    if (state.cursor.seq < slowest.received) {
      slowest = {name, state.cursor.seq};
    }
  }
  return slowest;
}

// A failover or a restore may have lost the entry since this replica folded it. An older release
// may have written it while the clock was ahead.
absl::Status CheckCutIsStored(const projections::AuditCut& cut, engine::Timestamp now,
                              engine::Journal& journal) {
  ASSIGN_OR_RETURN(const engine::Record row,
                   engine::ReadRowFrom(journal, schemas::kAuditStream, engine::Position{cut.seq},
                                       ExportDeadline()));
  ASSIGN_OR_RETURN(const auto entry, engine::DecodeAuditEntry(row.payload.view()));
  const auto stored = projections::AuditCut::In(Raw(entry.seq), entry.time, entry.what);
  if (!stored || stored->through != cut.through) {
    return absl::UnavailableError(
        absl::StrFormat("the store no longer has the cut's entry %d", cut.seq));
  }
  return GUARD("retention.future-cut", CutoffOf(entry.time, engine::kClockTolerance) <= now)
             ? absl::OkStatus()
             : absl::OutOfRangeError(absl::StrFormat(
                   "the cut's entry %d is dated in the future, so its rows stay", cut.seq));
}

// Returns the step that removes the next rows from the start of the stream, up to `through`.
absl::StatusOr<engine::CompactionStep> PlanCutStep(const engine::Floor& floor,
                                                   std::uint64_t through,
                                                   engine::Journal& journal) {
  const std::uint64_t first = std::max<std::uint64_t>(Raw(floor.position), 1);
  // The row after the last one that goes becomes the floor.
  const std::uint64_t count =
      std::min<std::uint64_t>(through - first + 1, RetentionSweep::kRowsAtOnce) + 1;
  ASSIGN_OR_RETURN(const auto rows,
                   engine::ReadRowsFrom(journal, schemas::kAuditStream, engine::Position{first},
                                        static_cast<int>(count), ExportDeadline()));
  if (rows.size() < 2 || Raw(rows.front().position) != first) {
    return absl::DataLossError(absl::StrFormat("audit entry %d or the next is missing", first));
  }
  const std::span<const engine::Record> all = rows;
  ASSIGN_OR_RETURN(engine::CompactionStep step,
                   engine::PlanCompaction(floor, nullptr, all.subspan(first == 1 ? 0 : 1)));
  step.remove.reserve(all.size() - 1);
  for (const engine::Record& row : all.first(all.size() - 1)) {
    step.remove.push_back({row.position, row.key});
  }
  return step;
}

}  // namespace

absl::Status RetentionSweep::CutAudit(engine::Timestamp now, const GoOn& go_on) {
  ASSIGN_OR_RETURN(const engine::ViewPtr audit,
                   store_.audit().follower().AwaitBackfill(ExportDeadline()));
  ASSIGN_OR_RETURN(const auto* trail, engine::ImageIn<projections::AuditTrail>(*audit));
  // The row at the floor must not be the last one.
  std::uint64_t most = std::max<std::uint64_t>(trail->total(), 1) - 1;
  std::uint64_t signed_through = UINT64_MAX;
  if (options_.signing_key) {
    ASSIGN_OR_RETURN(const auto head, FindSignedHead(*audit, store_.journal()));
    signed_through = head ? head->seq : 0;
    // The signer goes on from its newest checkpoint and the entry that this names.
    most = std::min(most, std::max<std::uint64_t>(signed_through, 1) - 1);
  }
  ASSIGN_OR_RETURN(const engine::Floor floor, ReadAuditFloor(store_.journal(), ExportDeadline()));
  if (trail->first() > std::max<std::uint64_t>(Raw(floor.position), 1)) {
    if (!GUARD("retention.signed-first", trail->cut().seq <= signed_through)) {
      held_ = Hold::kSignature;
      return absl::OkStatus();
    }
    RETURN_IF_ERROR(RemoveCutRows(trail->cut(), floor, now, go_on));
  }
  ASSIGN_OR_RETURN(const projections::AuditCut cut,
                   PlanCut(*audit, most, CutoffOf(now, options_.audit), go_on));
  return cut.through < trail->first() || !go_on() ? absl::OkStatus() : RecordCut(cut, now);
}

absl::Status RetentionSweep::RemoveCutRows(const projections::AuditCut& cut, engine::Floor floor,
                                           engine::Timestamp now, const GoOn& go_on) {
  engine::Journal& journal = store_.journal();
  while (Raw(floor.position) <= cut.through && go_on()) {
    RETURN_IF_ERROR(CheckMayRemove());
    ASSIGN_OR_RETURN(const engine::CompactionStep step, PlanCutStep(floor, cut.through, journal));
    RETURN_IF_ERROR(CheckCutIsStored(cut, now, journal));
    ASSIGN_OR_RETURN(floor, journal.Compact(step, ExportDeadline()));
    removed_[kAuditEntries] += step.remove.size();
  }
  return absl::OkStatus();
}

// It reads and checks every entry that is to go, because a cut must not hide damage.
//
// An entry that is dated well before an earlier one has an unknown age, until a later entry is old
// too. The cut never ends just before such an entry, or the next sweep could not recognize it. Nor
// does it end with a redacted entry, whose former hash the replicas do not keep to check the cut
// by.
absl::StatusOr<projections::AuditCut> RetentionSweep::PlanCut(const engine::View& audit,
                                                              std::uint64_t most,
                                                              engine::Timestamp cutoff,
                                                              const GoOn& go_on) {
  ASSIGN_OR_RETURN(const SlowestSink sink, FindSlowestSink(*store_.main().Last(), options_));
  projections::AuditCut cut{.cutoff = {INT64_MIN}};
  projections::AuditCut read = cut;
  bool is_backdated = false;
  bool is_redacted = false;
  for (int limit = 1; go_on(); limit = kRowsAtOnce) {
    ASSIGN_OR_RETURN(const auto entries, ReadChainAfter({read.through, read.through_hash}, limit,
                                                        audit, store_.journal()));
    if (entries.empty()) {
      return cut;
    }
    for (const ExportedEntry& entry : entries) {
      const bool follows_backdated = std::exchange(
          is_backdated, entry.time.micros + engine::kClockTolerance.count() < read.cutoff.micros);
      const bool follows_redacted = std::exchange(is_redacted, entry.is_redacted);
      if (GUARD("retention.backdated-entry", !is_backdated && !follows_backdated) &&
          !follows_redacted) {
        cut = read;
      }
      if (!GUARD("retention.audit-age", entry.time <= cutoff) || entry.seq > most) {
        return cut;
      }
      if (entry.seq > sink.received) {
        held_ = Hold::kSink;
        engine::Log(engine::Severity::kWarning,
                    "the audit's cut waits for a sink; if it is gone for good, name it in "
                    "--retention-retired-sinks",
                    {{"sink", sink.name}, {"received", sink.received}});
        return cut;
      }
      read = {entry.seq, entry.hash, std::max(read.cutoff, entry.time)};
    }
  }
  return cut;
}

absl::Status RetentionSweep::RecordCut(const projections::AuditCut& planned,
                                       engine::Timestamp now) {
  std::optional<SignedHead> head;
  if (options_.signing_key) {
    ASSIGN_OR_RETURN(head, FindSignedHead(*store_.audit().Last(), store_.journal()));
  }
  const auto propose =
      [&](const engine::DecideContext& context) -> absl::StatusOr<engine::Proposal> {
    RETURN_IF_ERROR(CheckMayRemove());
    ASSIGN_OR_RETURN(const SlowestSink sink, FindSlowestSink(context.view, options_));
    projections::AuditCut cut = planned;
    cut.cutoff = CutoffOf(std::min(context.clock, now), options_.audit);
    // A sink may have appeared since the plan, or the clock was set back.
    if (sink.received < cut.through || cut.cutoff < planned.cutoff) {
      return engine::Proposal();
    }
    engine::AuditDraft entry = cut.Draft();
    if (head) {
      RETURN_IF_ERROR(head->SignRemoval(*options_.signing_key, context.clock, entry));
    }
    return engine::Proposal{
        .records = {}, .audit = std::move(entry), .handling = {.audits_alone = true}};
  };
  return Commit(store_.committer(), propose, ExportDeadline());
}

}  // namespace api
