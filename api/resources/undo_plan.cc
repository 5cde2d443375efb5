#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <absl/strings/str_format.h>

#include "api/resources/change_text.h"
#include "api/resources/changes.h"
#include "api/resources/undo.h"
#include "engine/backend/stream_walk.h"
#include "engine/base/checksum.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "projections/resources/run_labels.h"
#include "schemas/streams.h"

namespace api {
namespace {

constexpr std::size_t kMaxUndoResources = 100'000;
constexpr std::size_t kMaxUndoBytes = std::size_t{256} << 20;

// What an undo remembers of one state, instead of the state.
struct StateSummary {
  // Whether both are active, and differ at most in their run labels.
  bool Matches(const StateSummary& other) const {
    return is_active && other.is_active && spec_checksum == other.spec_checksum &&
           rest_checksum == other.rest_checksum;
  }

  bool is_active = false;
  std::uint64_t spec_checksum = 0;
  // It covers the other labels, the references, and the request for a scheduled deletion.
  std::uint64_t rest_checksum = 0;
  projections::Labels run_labels = {};
};

StateSummary SummarizeState(const schemas::Resource& resource) {
  projections::ResourceState state = projections::StateOf(resource);
  StateSummary summary{!state.deletion, engine::Checksum64(state.spec)};
  for (const char* key : projections::kRunLabels) {
    summary.run_labels.insert(state.labels.extract(key));
  }
  std::string rest = absl::StrFormat(
      "%d", state.scheduled_deletion ? state.scheduled_deletion->requested_time.micros : 0);
  for (const auto& [key, value] : state.labels) {
    absl::StrAppendFormat(&rest, "\n%s=%d:%s", key, value.size(), value);
  }
  for (const projections::ReferenceState& reference : state.references) {
    absl::StrAppendFormat(&rest, "\n>%s %s", reference.ref_type, reference.target_id);
  }
  summary.rest_checksum = engine::Checksum64(rest);
  return summary;
}

// The history of a resource from the actor's first change on.
struct Touched {
  // The record before that change; kBeforeFirst if the resource did not exist.
  engine::Position before = engine::Position::kBeforeFirst;
  engine::Tx first = engine::Tx::kBeforeFirst;     // The transaction of that change.
  engine::Tx last_own = engine::Tx::kBeforeFirst;  // That of the actor's last change.
  engine::Position last = engine::Position::kBeforeFirst;
  std::int32_t generation = 0;              // Of the newest state after `before`, if there is one.
  std::optional<StateSummary> newest = {};  // That state.
  // The record after `before`, and its state unless it is a tombstone.
  engine::Position first_record = engine::Position::kBeforeFirst;
  StateSummary first_state = {};
  bool was_removed_at_once = false;
  bool was_forced = false;
  bool was_scheduled = false;
  bool has_own_deletion = false;
  std::string later_change = {};  // The first one that is not to be taken back.
  bool returns = false;           // The undo restores it.
};

struct SpanHistory {
  std::map<std::string, Touched> all;
  std::map<engine::Position, engine::Payload> states;  // Those at each `before`.
  // These records change only the run labels, which is no change for an undo.
  std::set<engine::Position> run_records;
};

// Returns the position before the first row of the transaction `first` or a later one.
absl::StatusOr<engine::Position> PositionBefore(engine::Journal& journal, engine::Tx first,
                                                engine::Position head, engine::Deadline deadline) {
  ASSIGN_OR_RETURN(const std::optional<engine::Record> floor, RowAtFloor(journal, deadline));
  if (floor && !GUARD("undo.compacted", floor->tx < first)) {
    return absl::OutOfRangeError(absl::StrFormat("compaction has removed the changes up to %s",
                                                 engine::FormatTimestamp(floor->at)));
  }
  const auto is_earlier = [first](const engine::Record& row) { return row.tx < first; };
  ASSIGN_OR_RETURN(const auto last, engine::FindLastRow(journal, schemas::kResourcesStream,
                                                        {.last = head}, deadline, is_earlier));
  return last ? last->position : engine::Position::kBeforeFirst;
}

absl::Status NoteUndoRow(const engine::Record& row, const UndoSpan& span, SpanHistory& history) {
  ASSIGN_OR_RETURN(const schemas::Resource* state, StateIn(row.payload));
  const schemas::RemovalCause cause = RemovalCauseOf(row);
  std::map<std::string, Touched>& all = history.all;
  auto found = all.find(row.key);
  const std::string_view actor = ActorOfChange(row);
  const bool is_of_span = actor == span.actor && row.tx <= span.last;
  if (found == all.end() && !is_of_span) {
    return absl::OkStatus();
  }
  const StateSummary summary = state == nullptr ? StateSummary() : SummarizeState(*state);
  if (found != all.end() && found->second.newest && found->second.newest->Matches(summary)) {
    history.run_records.insert(row.position);
  }
  // The end of a finalization only follows from the deletion, whoever reported last.
  const bool is_change =
      cause != schemas::RemovalCause::kFinalized && !history.run_records.contains(row.position) &&
      (state == nullptr || state->schedule_change() != schemas::ScheduleChange::kPostponed);
  const bool is_own = is_change && is_of_span;
  if (found == all.end()) {
    if (!is_own) {
      return absl::OkStatus();
    }
    if (all.size() == kMaxUndoResources) {
      return absl::InvalidArgumentError("too many resources");
    }
    found = all.emplace(row.key, Touched{.before = row.previous, .first = row.tx}).first;
    found->second.first_record = row.position;
    found->second.first_state = summary;
  }
  Touched& touched = found->second;
  touched.last = row.position;
  touched.last_own = is_own ? row.tx : touched.last_own;
  const bool is_deletion = state == nullptr || state->deletion() != nullptr ||
                           state->schedule_change() == schemas::ScheduleChange::kScheduled;
  touched.has_own_deletion |= is_own && is_deletion;
  if (state != nullptr) {
    touched.generation = state->generation();
    touched.was_scheduled |= state->scheduled_deletion() != nullptr;
    touched.newest = summary;
  } else if (touched.newest) {
    touched.newest->is_active = false;
  }
  touched.was_removed_at_once =
      cause == schemas::RemovalCause::kDeleted || cause == schemas::RemovalCause::kCascaded;
  touched.was_forced = is_own && cause == schemas::RemovalCause::kForced;
  if (is_change && !is_own && touched.later_change.empty()) {
    touched.later_change =
        absl::StrFormat("%s changed it at %s", actor, engine::FormatTimestamp(row.at));
  }
  return absl::OkStatus();
}

absl::Status ReadSpanHistory(engine::Journal& journal, const UndoSpan& span, engine::Position start,
                             engine::Position head, engine::Deadline deadline,
                             SpanHistory& history) {
  history.all.clear();
  history.states.clear();
  RETURN_IF_ERROR(engine::ReadRowsAfter(journal, schemas::kResourcesStream, start, head, deadline,
                                        [&](const engine::Record& row) -> absl::StatusOr<bool> {
                                          RETURN_IF_ERROR(NoteUndoRow(row, span, history));
                                          return true;
                                        }));
  std::vector<engine::Position> positions;
  for (const auto& [id, touched] : history.all) {
    if (touched.before != engine::Position::kBeforeFirst) {
      positions.push_back(touched.before);
    }
  }
  ASSIGN_OR_RETURN(history.states, ReadPayloads(journal, positions, kMaxUndoBytes, deadline));
  return history.states.size() < positions.size()
             ? absl::OutOfRangeError("compaction has removed an earlier state")
             : absl::OkStatus();
}

// Only the earlier state shows that the actor's first record of a resource changed no more than the
// run labels. Returns whether there is such a record.
absl::StatusOr<bool> NoteFirstRunRecords(SpanHistory& history) {
  const std::size_t known = history.run_records.size();
  for (const auto& [id, touched] : history.all) {
    if (touched.before != engine::Position::kBeforeFirst) {
      ASSIGN_OR_RETURN(const schemas::Resource* earlier, StateIn(history.states[touched.before]));
      if (earlier != nullptr && touched.first_state.Matches(SummarizeState(*earlier))) {
        history.run_records.insert(touched.first_record);
      }
    }
  }
  return history.run_records.size() > known;
}

// Returns the state to which the resource goes back. `before` is empty if it did not exist.
absl::StatusOr<engine::Payload> WithNewestRunLabels(const engine::Payload& before,
                                                    const Touched& touched) {
  if (before.size() == 0 || !touched.newest) {
    return before;
  }
  ASSIGN_OR_RETURN(const schemas::Resource* earlier, StateIn(before));
  if (earlier == nullptr || SummarizeState(*earlier).run_labels == touched.newest->run_labels) {
    return before;
  }
  projections::ResourceState state = projections::StateOf(*earlier);
  for (const char* key : projections::kRunLabels) {
    state.labels.erase(key);
  }
  state.labels.insert(touched.newest->run_labels.begin(), touched.newest->run_labels.end());
  return engine::Payload(projections::EncodeResource(state));
}

bool IsMeantToStay(const schemas::Resource* state) {
  return state != nullptr && state->deletion() == nullptr && state->scheduled_deletion() == nullptr;
}

// Either pointer is null where the resource does not exist.
bool IsAsBefore(const schemas::Resource* earlier, bool was_staying,
                const projections::ResourceEntry* entry) {
  const bool are_active = earlier != nullptr && earlier->deletion() == nullptr &&
                          entry != nullptr && !entry->is_deleting();
  return was_staying == IsMeantToStay(entry == nullptr ? nullptr : &entry->table()) &&
         (!are_active || projections::HaveSameContent(*earlier, entry->table()));
}

// `before` is empty if the resource did not exist.
absl::Status AddFinding(const std::string& id, std::map<std::string, Touched>& all,
                        const engine::Payload& before, const projections::ResourceEntry* entry,
                        const UndoSpan& span, UndoFindings& findings) {
  Touched& touched = all.at(id);
  const schemas::Resource* earlier = nullptr;
  if (before.size() > 0) {
    ASSIGN_OR_RETURN(earlier, StateIn(before));
  }
  if (earlier == nullptr && entry == nullptr) {
    return absl::OkStatus();
  }
  const engine::Payload& state = entry != nullptr ? entry->payload() : before;
  const bool was_active = earlier != nullptr && earlier->deletion() == nullptr;
  const bool is_active = entry != nullptr && !entry->is_deleting();
  // A child that the tenant cannot see returns with the owner whose deletion took it. Ids sort by
  // age, so that owner has had its turn.
  const auto owner = was_active && !is_active && earlier->owner() != nullptr
                         ? all.find(std::string(schemas::Text(earlier->owner()->id())))
                         : all.end();
  const bool follows_owner =
      owner != all.end() && owner->second.returns && owner->second.last_own == touched.first;
  const schemas::Resource& resource = projections::ResourceIn(state.view());
  if (!follows_owner && !GUARD("undo.tenant", span.tenant.Sees(resource))) {
    return absl::OkStatus();
  }
  if (!was_active && touched.was_forced) {
    findings.conflicts.push_back(
        {state, "it was being deleted before, and its force-delete cannot be taken back"});
  }
  // The actor may have repeated a deletion that was held back, or ended the wait for one. A return
  // to the earlier request would then lose the resource after all.
  const bool undoes_deletion =
      GUARD_AGAINST("undo.repeated-deletion", was_active && touched.has_own_deletion);
  const bool was_staying = IsMeantToStay(earlier) || undoes_deletion;
  if (IsAsBefore(earlier, was_staying, entry)) {
    return absl::OkStatus();
  }
  const bool is_read_only = span.tenant.Sees(resource) && !span.tenant.MayWrite(resource);
  if (!follows_owner && GUARD_AGAINST("undo.writable", is_read_only)) {
    findings.conflicts.push_back({state, "the caller may only read it", was_active && !is_active});
    return absl::OkStatus();
  }
  if (!GUARD("undo.others-change", touched.later_change.empty())) {
    const char* advice = !touched.was_scheduled ? ""
                         : !is_active ? "; it has been deleted, and a restore brings it back"
                         : entry->is_scheduled()
                             ? "; it will still be deleted unless you restore it"
                             : "";
    findings.conflicts.push_back({state, touched.later_change + advice, was_active && !is_active});
    return absl::OkStatus();
  }
  touched.returns = was_active && !is_active;
  const std::int32_t generation =
      std::max(touched.generation, earlier == nullptr ? 0 : earlier->generation());
  const bool keeps = was_staying || (was_active && is_active && entry->is_scheduled());
  findings.steps.push_back({id, keeps ? before : engine::Payload(), touched.last,
                            generation + (touched.was_removed_at_once ? 1 : 0)});
  findings.steps.back().undoes_deletion = undoes_deletion;
  findings.steps.back().changes_spec =
      keeps && touched.newest &&
      touched.newest->spec_checksum != engine::Checksum64(schemas::Text(earlier->spec()));
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<UndoFindings> FindUndoSteps(engine::Journal& journal, const engine::View& view,
                                           const UndoSpan& span, engine::Deadline deadline) {
  ASSIGN_OR_RETURN(const auto* image, engine::ImageIn<projections::ResourcesImage>(view));
  const engine::Position head = ResourcesHead(view).position;
  ASSIGN_OR_RETURN(const engine::Position start,
                   PositionBefore(journal, span.first, head, deadline));
  SpanHistory history;
  RETURN_IF_ERROR(ReadSpanHistory(journal, span, start, head, deadline, history));
  ASSIGN_OR_RETURN(const bool began_too_early, NoteFirstRunRecords(history));
  if (began_too_early) {
    RETURN_IF_ERROR(ReadSpanHistory(journal, span, start, head, deadline, history));
  }
  UndoFindings findings;
  for (const auto& [id, touched] : history.all) {
    ASSIGN_OR_RETURN(const engine::Payload before,
                     WithNewestRunLabels(history.states[touched.before], touched));
    RETURN_IF_ERROR(AddFinding(id, history.all, before, image->Find(id), span, findings));
  }
  return findings;
}

}  // namespace api
