#include "api/control/recovery/plan_resource.h"

#include <algorithm>
#include <utility>

#include "api/control/recovery/redo.h"
#include "engine/base/guard.h"
#include "projections/record_fields.h"
#include "projections/resources/lost_writes.h"

namespace api::recovery {
namespace {

const schemas::Resource* ResourceOfState(const std::optional<KeyState>& state) {
  return state ? schemas::DecodeAs<schemas::Resource>(state->payload).value_or(nullptr) : nullptr;
}

bool RemovesOrMarks(const engine::Record& row) {
  const auto record = schemas::DecodeAs<schemas::Resource>(row.payload);
  return !record.ok() || (*record)->deletion() != nullptr;
}

// Halo deletes in the requester's name, once the delay has passed and nothing holds it back.
bool IsDueDeletion(const schemas::Resource* before, const engine::Record& row) {
  const auto* schedule = before == nullptr ? nullptr : before->scheduled_deletion();
  if (schedule == nullptr || schedule->refusal() != nullptr ||
      row.at.micros < schedule->delete_after()) {
    return false;
  }
  const auto tombstone = schemas::DecodeAs<schemas::ResourceTombstone>(row.payload);
  const auto* marked = schemas::DecodeAs<schemas::Resource>(row.payload).value_or(nullptr);
  const flatbuffers::String* by = tombstone.ok() ? (*tombstone)->by() : nullptr;
  return schemas::Text(marked == nullptr ? by : marked->deletion()->by()) ==
         schemas::Text(schedule->by());
}

// Says what the store's history has done about a resource's deletion since the fork.
struct DeletionSinceFork {
  bool is_requested = false;
  // Halo carried out an older request in this transaction, for the resource or for an owner.
  engine::Tx due = engine::Tx::kBeforeFirst;
  // It is set if Halo did so although this lost record had cancelled the request.
  const KeyState* undo = nullptr;
};

bool IsKeptRecordLost(const StreamDifferences& stream, const KeyDifference& difference) {
  const KeyState& kept = difference.kept.value();
  return kept.position > std::max(stream.common, stream.floor) &&
         std::ranges::count(difference.rows, kept.payload, &engine::Record::payload) == 0;
}

DeletionSinceFork FindDeletionSinceFork(const StreamDifferences& stream,
                                        const KeyDifference& difference,
                                        const RowPredicate& is_after_fork) {
  const schemas::Resource* lost = ResourceOfState(difference.kept);
  if (lost == nullptr) {
    return {};
  }
  const auto owner = lost->owner() == nullptr
                         ? stream.keys.end()
                         : stream.keys.find(schemas::Text(lost->owner()->id()));
  const DeletionSinceFork above = owner == stream.keys.end()
                                      ? DeletionSinceFork()
                                      : FindDeletionSinceFork(stream, owner->second, is_after_fork);
  DeletionSinceFork found;
  const schemas::Resource* after = ResourceOfState(difference.common);
  for (const engine::Record& row : difference.rows) {
    const schemas::Resource* before =
        std::exchange(after, schemas::DecodeAs<schemas::Resource>(row.payload).value_or(nullptr));
    if (!is_after_fork(row)) {
      continue;
    }
    if (!RemovesOrMarks(row)) {
      found.is_requested |= after->schedule_change() == schemas::ScheduleChange::kScheduled;
    } else if (IsDueDeletion(before, row) || (above.undo != nullptr && above.due == row.tx)) {
      found.due = row.tx;
    } else {
      found.is_requested |= before == nullptr || before->deletion() == nullptr;
    }
  }
  if (found.due != engine::Tx::kBeforeFirst && !found.is_requested && DeletedAt(*lost) == 0) {
    if (above.undo != nullptr && above.due == found.due) {
      found.undo = above.undo;
    } else if (IsKeptRecordLost(stream, difference)) {
      found.undo = &*difference.kept;
    }
  }
  return found;
}

std::map<std::string, projections::LostWrite> FindWritesOfResource(const KeyDifference& difference,
                                                                   bool is_requested_again) {
  using projections::TextOf;
  const schemas::Resource& lost = *ResourceOfState(difference.kept);
  const schemas::Resource* now = ResourceOfState(difference.now);
  const schemas::Resource* common = ResourceOfState(difference.common);
  const schemas::ScheduledDeletion* schedule = lost.scheduled_deletion();
  // The beginning of a pause leaves the generation alone.
  const bool is_changed = common == nullptr || common->generation() != lost.generation() ||
                          !HaveSameContent(*common, lost);
  const bool has_old_schedule =
      schedule != nullptr && common != nullptr &&
      GUARD_AGAINST("deletion.lost-postponement", DeletedAt(*common) == DeletedAt(lost));
  // Nobody has changed a resource whose deletion Halo has only postponed since the fork.
  if (has_old_schedule && !is_changed) {
    return {};
  }
  const auto write = [&](const char* action, const flatbuffers::String* by, std::int64_t at,
                         bool is_uncertain = false) {
    return projections::LostWrite{.action = action,
                                  .target = TextOf(lost.kind()) + "/" + TextOf(lost.name()),
                                  .payload = difference.kept.value().payload,
                                  .by = TextOf(by),
                                  .at = {at},
                                  .is_uncertain = is_uncertain};
  };
  const bool is_active_now = now != nullptr && now->deletion() == nullptr;
  std::map<std::string, projections::LostWrite> writes;
  if (const schemas::Deletion* deletion = lost.deletion()) {
    if (is_active_now) {
      // If the store has restored it, this may be the very deletion that somebody took back.
      writes[""] = write("resource.delete", deletion->by(), deletion->time(),
                         std::ranges::any_of(difference.rows, RemovesOrMarks));
    }
    return writes;
  }
  if (now == nullptr) {
    return {{"", write("resource.create", lost.updated_by(), lost.updated_time())}};
  }
  const bool undoes_deletion = !is_active_now || (DeletedAt(*now) != 0 && schedule == nullptr);
  // A deletion that the store got after the fork stands, and the write shows as a conflict.
  const bool is_restore =
      GUARD_AGAINST("deletion.lost-restore", undoes_deletion) && !is_requested_again;
  if (is_restore) {
    // It followed the request, whatever the clocks said.
    writes[projections::kLostRestoreSuffix] = write("resource.restore", lost.updated_by(),
                                                    std::max(lost.updated_time(), DeletedAt(*now)));
  }
  if ((is_changed && !HaveSameContent(lost, *now)) || (undoes_deletion && !is_restore)) {
    writes[""] = write("resource.patch", lost.updated_by(), lost.updated_time());
  }
  if (schedule != nullptr && !has_old_schedule && DeletedAt(*now) == 0) {
    // The lost history may have gone on to an undo that this replica did not see.
    writes[projections::kUncertainSuffix] =
        write("resource.delete", schedule->by(), schedule->requested_time(),
              /*is_uncertain=*/true);
  }
  return writes;
}

}  // namespace

LostWritesOfResource FindLostWritesOfResource(const StreamDifferences& stream,
                                              const KeyDifference& difference,
                                              const RowPredicate& is_after_fork) {
  const DeletionSinceFork deletion = FindDeletionSinceFork(stream, difference, is_after_fork);
  return {FindWritesOfResource(difference, deletion.is_requested), deletion.undo};
}

std::optional<projections::LostWrite> FindRestoreInListedWrite(const StreamDifferences& resources,
                                                               projections::LostWrite listed,
                                                               const RowPredicate& is_after_fork) {
  const auto* lost = schemas::DecodeAs<schemas::Resource>(listed.payload).value_or(nullptr);
  if (lost == nullptr || DeletedAt(*lost) != 0 || listed.action == "resource.delete") {
    return std::nullopt;
  }
  const auto found = resources.keys.find(schemas::Text(lost->id()));
  if (found == resources.keys.end()) {
    return std::nullopt;
  }
  const KeyDifference& difference = found->second;
  const schemas::Resource* now = ResourceOfState(difference.now);
  const schemas::Resource* kept = ResourceOfState(difference.kept);
  if (now == nullptr || DeletedAt(*now) == 0 ||
      (kept != nullptr && DeletedAt(*kept) == DeletedAt(*now))) {
    return std::nullopt;
  }
  // The write's history can have undone any request up to its end. That time, unlike the write's
  // own, never falls. A restore was also listed after each request that both histories have.
  const bool may_be_undone = now->deletion() == nullptr && DeletedAt(*now) <= listed.lost_at.micros;
  const bool is_undone = listed.action == "resource.restore" && kept != nullptr &&
                         !FindDeletionSinceFork(resources, difference, is_after_fork).is_requested;
  if (!may_be_undone && !is_undone) {
    return std::nullopt;
  }
  listed.action = "resource.restore";
  listed.id = projections::LostWrite::IdOf(schemas::kResourcesStream,
                                           found->first + projections::kLostRestoreSuffix);
  listed.at.micros = std::max(listed.at.micros, DeletedAt(*now));
  return listed;
}

std::optional<std::int64_t> LostGenerationOf(const projections::LostWrite& write) {
  const auto* record = schemas::DecodeAs<schemas::Resource>(write.payload).value_or(nullptr);
  if (record == nullptr || LostDeletionOf(write) == LostDeletion::kRemoved) {
    return std::nullopt;
  }
  return record->generation();
}

void KeepHigherGeneration(projections::LostWrite listed, projections::LostWrite& found) {
  const std::optional<std::int64_t> generation = LostGenerationOf(found);
  // The newer restore has the time of the request that the store has now.
  if (!generation || LostGenerationOf(listed) <= generation || found.action == "resource.restore") {
    return;
  }
  // If the store lacks the resource, the list must offer to create it.
  if (found.action == "resource.create" && listed.action == "resource.patch") {
    listed.action = found.action;
  }
  if (found.action != "resource.create" || listed.action == found.action) {
    found = std::move(listed);
  }
}

}  // namespace api::recovery
