// POST .../{id}/restore: finds what one DELETE took, and brings it back in one transaction.

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <absl/strings/str_format.h>

#include "api/resources/bodies.h"
#include "api/resources/change_text.h"
#include "api/resources/changes.h"
#include "api/resources/problems.h"
#include "api/resources/resource_mutation.h"
#include "api/resources/rollback_plan.h"
#include "engine/backend/stream_walk.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "projections/resources/delayed_deletion.h"
#include "projections/resources/document.h"
#include "projections/statuses/image.h"
#include "schemas/streams.h"

namespace api {
namespace {

constexpr std::size_t kRestoredListed = 100;

Problem RestoreIsTooLarge() {
  return ProblemWith(ProblemCode::kPayloadTooLarge,
                     "the resource and its children exceed one transaction (4 MiB); you can "
                     "bring them back in parts with an undo");
}

absl::Status DeletionWasCompacted() {
  return absl::OutOfRangeError("compaction has removed the state before the deletion");
}

// Returns the time at which a UUID of version 7 was made.
std::optional<engine::Timestamp> TimeOfResourceId(std::string_view id) {
  if (id.size() != 36 || id[14] != '7') {
    return std::nullopt;
  }
  return engine::Timestamp{static_cast<std::int64_t>(projections::IdProbe::HintOf(id) >> 16) *
                           1000};
}

// One thread; blocks on the store. Its calls fail with kOutOfRange where compaction has removed
// what they need, and with kInvalidArgument if that is more than a transaction holds.
class DeletionReader {
 public:
  DeletionReader(const ResourceApi& api, const engine::View& view,
                 const projections::ResourcesImage& image, engine::Deadline deadline)
      : api_(api), head_(ResourcesHead(view)), image_(image), deadline_(deadline) {}

  // Returns the resource's records from the newest one back to its deletion. Fails with kNotFound
  // if the target names no deleted resource.
  absl::StatusOr<std::vector<engine::Record>> ReadBack(const projections::Target& target) {
    ASSIGN_OR_RETURN(const engine::Position last, LastOf(target.id));
    std::vector<engine::Record> rows;
    for (engine::Position next = last; next != engine::Position::kBeforeFirst;) {
      absl::StatusOr<Changes> older = ReadChanges(journal(), target.id, next, 1, deadline_);
      if (absl::IsNotFound(older.status()) && (rows.size() > 1 || image_.Find(target.id))) {
        return DeletionWasCompacted();
      }
      RETURN_IF_ERROR(older.status());
      ASSIGN_OR_RETURN(const schemas::Resource* state, StateIn(older->records.front().payload));
      if (state != nullptr && !GUARD("restore.tenant", WasTarget(target, *state))) {
        return absl::NotFoundError("it was another resource");
      }
      if (state != nullptr && state->deletion() == nullptr) {
        break;
      }
      next = rows.emplace_back(std::move(older->records.front())).previous;
    }
    return rows;
  }

  // Returns the steps for the resource and, after it, for what the same DELETE took below it.
  absl::StatusOr<std::vector<projections::RollbackStep>> StepsOf(const engine::Record& deletion) {
    ASSIGN_OR_RETURN(const std::vector<engine::Record> rows, RowsOfSameDelete(deletion));
    ASSIGN_OR_RETURN(auto earlier, StatesBefore(rows));
    std::vector<projections::RollbackStep> steps;
    std::set<std::string_view> ids;
    for (const engine::Record& row : rows) {
      // An import has no state before the deletion, but the mark lacks only the references.
      const bool is_imported = row.previous == engine::Position::kBeforeFirst;
      const engine::Payload& payload = is_imported ? row.payload : earlier[row.previous];
      ASSIGN_OR_RETURN(const schemas::Resource* state, StateIn(payload));
      if (state == nullptr) {
        return absl::DataLossError("a tombstone follows no state");
      }
      const bool is_below =
          state->owner() != nullptr && ids.contains(schemas::Text(state->owner()->id()));
      if (!steps.empty() && !is_below) {
        continue;
      }
      ids.insert(row.key);
      const absl::StatusOr<engine::Position> last = LastOf(row.key);
      if (!last.ok()) {
        return absl::IsNotFound(last.status())
                   ? absl::AbortedError("it was removed again meanwhile")
                   : last.status();
      }
      // The response to a DELETE shows the next generation, even if it removes the resource.
      steps.push_back({row.key, payload, *last, state->generation() + (is_imported ? 0 : 1)});
    }
    return steps;
  }

  // The answer depends on the id alone, so it does not tell whether another tenant has it.
  absl::StatusOr<bool> MayBeCompacted(std::string_view id) {
    ASSIGN_OR_RETURN(const std::optional<engine::Record> floor, RowAtFloor(journal(), deadline_));
    const std::optional<engine::Timestamp> made = TimeOfResourceId(id);
    return floor && made && *made <= floor->at;
  }

 private:
  engine::Journal& journal() { return api_.store.journal(); }

  absl::StatusOr<engine::Position> LastOf(std::string_view id) {
    if (const projections::ResourceEntry* entry = image_.Find(id)) {
      return entry->position();
    }
    ASSIGN_OR_RETURN(const auto tombstone, api_.removed->Find(journal(), id, head_, deadline_));
    if (!tombstone) {
      return absl::NotFoundError("there is no such resource");
    }
    return *tombstone;
  }

  // A DELETE writes each resource before those below it, without a gap. Other commands may follow
  // in the same transaction, but none that deletes below the same resource.
  absl::StatusOr<std::vector<engine::Record>> RowsOfSameDelete(const engine::Record& deletion) {
    std::vector<engine::Record> rows = {deletion};
    if (deletion.previous == engine::Position::kBeforeFirst) {
      return rows;
    }
    std::set<std::string, std::less<>> marked = {deletion.key};
    const auto take = [&](const engine::Record& row) -> absl::StatusOr<bool> {
      ASSIGN_OR_RETURN(const schemas::Resource* state, StateIn(row.payload));
      const schemas::RemovalCause cause = RemovalCauseOf(row);
      const bool is_marked = state != nullptr && state->deletion() != nullptr &&
                             state->owner() != nullptr &&
                             marked.contains(schemas::Text(state->owner()->id()));
      if (row.tx != deletion.tx) {
        return false;
      }
      if (is_marked) {
        marked.insert(row.key);
      } else if (cause != schemas::RemovalCause::kCascaded) {
        return cause == schemas::RemovalCause::kFinalized;  // An earlier DELETE marked that one.
      }
      rows.push_back(row);
      return true;
    };
    RETURN_IF_ERROR(engine::ReadRowsAfter(journal(), schemas::kResourcesStream, deletion.position,
                                          head_.position, deadline_, take));
    return rows;
  }

  absl::StatusOr<std::map<engine::Position, engine::Payload>> StatesBefore(
      const std::vector<engine::Record>& rows) {
    std::vector<engine::Position> positions;
    for (const engine::Record& row : rows) {
      if (row.previous != engine::Position::kBeforeFirst) {
        positions.push_back(row.previous);
      }
    }
    ASSIGN_OR_RETURN(auto states,
                     ReadPayloads(journal(), positions, engine::kMaxTransactionBytes, deadline_));
    if (states.size() < positions.size()) {
      return DeletionWasCompacted();
    }
    return states;
  }

  const ResourceApi& api_;
  const engine::StreamCursor head_;
  const projections::ResourcesImage& image_;
  const engine::Deadline deadline_;
};

// Returns the member that lists the resources which return with the first one.
std::string RestoredWith(const std::vector<projections::RollbackStep>& steps,
                         const projections::TenantScope& tenant) {
  std::string member;
  JsonWriter json(member);
  json.BeginObject().Key("items").BeginArray();
  std::size_t total = 0;
  for (std::size_t i = 1; i < steps.size(); ++i) {
    const schemas::Resource& child = projections::ResourceIn(steps[i].earlier.view());
    if (GUARD("restore.listed-tenant", tenant.Sees(child)) && ++total <= kRestoredListed) {
      json.BeginObject().Key("id").String(steps[i].id);
      json.Key("kind").String(schemas::Text(child.kind()));
      json.Key("name").String(schemas::Text(child.name())).EndObject();
    }
  }
  json.EndArray().Key("total").Uint(total).EndObject();
  return ",\"restored_with\":" + member;
}

struct RestoreMutation {
  absl::StatusOr<Decision> operator()(const Call& call, const engine::DecideContext& context) const;
  projections::Judgement Judge(const Call& call, const projections::RuleContext& rules) const;

  ResourceApi api;
  projections::Target target;
  // It has no steps if the resource was active.
  std::shared_ptr<RollbackPlan> plan;
  // If-Match may name the newest record, or the last state of a removed resource.
  projections::ExpectedVersions versions = {};
};

projections::Judgement RestoreMutation::Judge(const Call& call,
                                              const projections::RuleContext& rules) const {
  const projections::ExpectedVersions if_match = IfMatch(*call.request);
  const projections::ResourceEntry* entry = rules.image.Find(target.id);
  if (plan->steps().empty() || (entry != nullptr && !entry->is_deleting())) {
    // An empty patch shows an active resource, and refuses any other.
    projections::PatchRequest patch{target, if_match, std::nullopt, std::nullopt,
                                    call.caller.actor};
    patch.cancels_deletion = true;
    projections::Judgement judgement = JudgePatch(patch, rules);
    if (const auto* owner = judgement.refusal || entry->is_scheduled()
                                ? nullptr
                                : FindScheduledOwner(*entry, rules)) {
      judgement.refusal = {projections::RefusalReason::kObstacle,
                           absl::StrFormat("it waits for the deletion of %s %s; restore that",
                                           owner->kind(), owner->id()),
                           {}};
    }
    return judgement;
  }
  if (!if_match.empty() && std::ranges::find_first_of(if_match, versions) == if_match.end()) {
    projections::Judgement refused;
    refused.refusal = {projections::RefusalReason::kVersionMismatch,
                       "the resource has changed since the version that If-Match names",
                       {}};
    return refused;
  }
  projections::RollbackRequest request{{}, target.tenant, call.caller.actor};
  request.steps.reserve(plan->steps().size());
  for (const projections::RollbackStep& step : plan->steps()) {
    request.steps.push_back(&step);
  }
  return JudgeRollback(request, rules);
}

absl::StatusOr<Decision> RestoreMutation::operator()(const Call& call,
                                                     const engine::DecideContext& context) const {
  ASSIGN_OR_RETURN(const projections::RuleContext rules,
                   RulesOf(*call.kinds, call.reason, context, api.cap));
  RETURN_IF_ERROR(plan->Follow(context.view));
  projections::Judgement judgement = Judge(call, rules);
  if (judgement.refusal && judgement.refusal->reason == projections::RefusalReason::kTooLarge) {
    return Decision{ProblemResponse(*call.request, RestoreIsTooLarge())};
  }
  if (judgement.refusal) {
    judgement.refusal->detail.insert(0, "the resource cannot be restored: ");
  } else {
    const std::vector<projections::RollbackStep> none;
    judgement.document.insert(
        judgement.document.size() - 1,
        RestoredWith(judgement.proposal.records.empty() ? none : plan->steps(), target.tenant));
  }
  return DecisionOf(api, call, std::move(judgement), target.id, 200);
}

absl::StatusOr<Mutation> PlanRestore(const ResourceApi& api, const Call& call,
                                     const projections::Target& target) {
  const engine::Deadline deadline = call.request->deadline();
  ASSIGN_OR_RETURN(const engine::ViewPtr view, api.store.main().coalescer().JoinAndWait());
  ASSIGN_OR_RETURN(const auto* image, engine::ImageIn<projections::ResourcesImage>(*view));
  DeletionReader reader(api, *view, *image, deadline);
  const projections::ResourceEntry* entry = image->Find(target.id);
  absl::StatusOr<std::vector<engine::Record>> rows = absl::NotFoundError("it is another resource");
  if (entry == nullptr || WasTarget(target, entry->table())) {
    rows = reader.ReadBack(target);
  }
  if (absl::IsNotFound(rows.status())) {
    ASSIGN_OR_RETURN(const bool is_old, reader.MayBeCompacted(target.id));
    const std::string missing = absl::StrFormat(
        "%s with id='%s' not found", target.kind.empty() ? "Resource" : target.kind, target.id);
    return RefuseInTurn(
        is_old ? ProblemWith(ProblemCode::kGone, missing + "; compaction may have removed it")
               : ProblemWith(ProblemCode::kNotFound, missing));
  }
  RETURN_IF_ERROR(rows.status());
  RestoreMutation mutation{api, target, nullptr};
  std::vector<projections::RollbackStep> steps;
  if (!rows->empty()) {
    ASSIGN_OR_RETURN(steps, reader.StepsOf(rows->back()));
    const auto refusal =
        CheckWritable(target.tenant, projections::ResourceIn(steps.front().earlier.view()));
    if (GUARD_AGAINST("restore.writable", refusal)) {
      return RefuseInTurn(ProblemOf(*refusal));
    }
    mutation.versions = {projections::ResourceVersion::Of(rows->front())};
    if (entry == nullptr && call.request->Header("If-Match")) {
      ASSIGN_OR_RETURN(const Changes last, ReadChanges(api.store.journal(), target.id,
                                                       rows->front().previous, 1, deadline));
      mutation.versions.push_back(projections::ResourceVersion::Of(last.records.front()));
    }
  }
  mutation.plan = std::make_shared<RollbackPlan>(api, *view, std::move(steps));
  RETURN_IF_ERROR(mutation.plan->CatchUp(deadline));
  return mutation;
}

}  // namespace

Prepared PrepareRestore(const ResourceApi& api, RouteScope scope, const Call& call) {
  if (const std::optional<Problem> problem = CheckRestoreBody(call.request->body())) {
    return ProblemResponse(*call.request, *problem);
  }
  absl::StatusOr<Mutation> mutation = PlanRestore(api, call, TargetOf(call, scope));
  if (absl::IsOutOfRange(mutation.status())) {
    return RefuseInTurn(
        ProblemWith(ProblemCode::kGone, std::string(DeletionWasCompacted().message())));
  }
  if (absl::IsInvalidArgument(mutation.status())) {
    return RefuseInTurn(RestoreIsTooLarge());
  }
  return PreparedOf(call, std::move(mutation));
}

}  // namespace api
