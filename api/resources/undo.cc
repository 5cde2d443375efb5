#include "api/resources/undo.h"

#include <algorithm>
#include <set>
#include <span>
#include <utility>

#include <absl/strings/str_format.h>

#include "api/common/json_fields.h"
#include "api/common/quoting.h"
#include "api/dispatch/commit.h"
#include "api/dispatch/intent.h"
#include "api/resources/bodies.h"
#include "api/resources/changes.h"
#include "api/resources/problems.h"
#include "api/resources/resource_mutation.h"
#include "api/resources/rollback_plan.h"
#include "api/resources/undo_quota.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"
#include "projections/resources/delayed_deletion.h"
#include "projections/resources/document.h"

namespace api {
namespace {

// So many groups share the committer's batches. Other writers keep most of its queue.
constexpr std::size_t kUndoGroupsAtOnce = 256;
constexpr int kUndoAttempts = 3;
// A longer answer names its further changes without their states.
constexpr std::size_t kUndoStatesShownBytes = std::size_t{8} << 20;

struct UndoRequest {
  Call call;  // It has the reason of the body.
  std::string actor = {};
  PastPoint since = {};
  std::optional<PastPoint> until = {};
  std::set<std::string> excepted = {};  // The ids of resources that are to stay.
};

std::variant<Response, UndoRequest> ReadUndoRequest(const Call& call) {
  UndoRequest undo{call};
  const JsonFields body = JsonFields::OfBody(call.request->body(), std::size_t{1} << 20);
  body.RefuseUnknown({"actor", "since", "until", "except", "reason"});
  for (std::string& id : body.Texts("except")) {
    undo.excepted.insert(std::move(id));
  }
  undo.actor = body.RequiredText("actor");
  const std::string reason(engine::Trim(body.Text("reason"), " \t\r\n"));
  const std::optional<PastPoint> since = PastPointIn(body.Value("since"));
  undo.until = PastPointIn(body.Value("until"));
  if (!body.fault().empty()) {
    return ControlError(400, body.Refusal());
  }
  if (!since || (body.Has("until") && !undo.until)) {
    return ControlError(400,
                        "since, and until if given, must be a transaction or an RFC 3339 time");
  }
  undo.since = *since;
  undo.call.reason = reason.empty() ? call.reason : reason;
  if (reason.size() > kMaxChangeReasonBytes ||
      (undo.call.reason.empty() && !IsDryRun(*call.request))) {
    return ControlError(400, "an undo needs a reason of at most 1,000 bytes");
  }
  return undo;
}

// Commits the groups of a plan, many at once. One thread; blocks.
class UndoWriter {
 public:
  // The plan was made on `image`, and its specs were validated by `kinds`.
  UndoWriter(const ResourceApi& api, const UndoRequest& undo, RollbackPlan& plan,
             const projections::ResourcesImage& image, KindsPtr kinds)
      : api_(api),
        undo_(undo),
        plan_(plan),
        image_(image),
        kinds_(std::move(kinds)),
        refusals_(plan.steps().size()) {}

  // Stops at the first failure of the store.
  absl::Status Write(std::vector<UndoWave> waves) {
    RETURN_IF_ERROR(WriteWaves(waves));
    if (!has_met_cap_) {
      return absl::OkStatus();
    }
    // The steps that have shrunk a tenant may have made room for those that its cap has refused.
    for (UndoWave& wave : waves) {
      std::erase_if(wave,
                    [this](const UndoGroup& group) { return refusal(group.front()).empty(); });
    }
    return WriteWaves(waves);
  }

  // It is empty unless the rules refused the step when its turn came.
  const std::string& refusal(std::size_t step) const { return refusals_[step]; }
  std::size_t committed() const { return committed_; }

 private:
  // The committer's threads fill this in, and the writer reads it once `running_` is zero.
  struct Attempt {
    const UndoGroup* group = nullptr;
    absl::Status status = {};
    projections::Judgement judgement = {};
  };

  class GroupCommand final : public engine::Command {
   public:
    GroupCommand(UndoWriter& writer, Attempt& attempt) : writer_(writer), attempt_(attempt) {}

    engine::Deadline deadline() const override { return writer_.deadline(); }

    engine::Proposal Decide(const engine::DecideContext& context) override {
      absl::StatusOr<projections::Judgement> judgement = writer_.Judge(*attempt_.group, context);
      attempt_.status = judgement.status();
      attempt_.judgement = std::move(judgement).value_or(projections::Judgement());
      return std::move(attempt_.judgement.proposal);
    }

    void Finish(const engine::CommandOutcome& outcome) override {
      if (!outcome.why.ok()) {
        attempt_.status = outcome.why;
      }
      engine::MutexLock lock(writer_.mutex_);
      --writer_.running_;
      writer_.finished_.Signal();
    }

   private:
    UndoWriter& writer_;
    Attempt& attempt_;
  };

  engine::Deadline deadline() const { return undo_.call.request->deadline(); }

  absl::StatusOr<projections::Judgement> Judge(const UndoGroup& group,
                                               const engine::DecideContext& context) {
    const Call& call = undo_.call;
    ASSIGN_OR_RETURN(const projections::RuleContext rules,
                     RulesOf(*kinds_, call.reason, context, api_.cap));
    RETURN_IF_ERROR(plan_.Follow(context.view));
    projections::RollbackRequest request{{}, call.caller.tenant, call.caller.actor};
    request.steps.reserve(group.size());
    for (const std::size_t step : group) {
      request.steps.push_back(&plan_.steps()[step]);
    }
    projections::Judgement judgement = JudgeRollback(request, rules);
    std::string().swap(judgement.document);
    if (auto& audit = judgement.proposal.audit) {
      audit->details["undoes"] = undo_.actor;
      *audit = AuditDraftOf(call, audit->action, audit->target, audit->details);
    }
    return judgement;
  }

  void Submit(std::vector<Attempt>& attempts) {
    {
      engine::MutexLock lock(mutex_);
      running_ = attempts.size();
    }
    for (Attempt& attempt : attempts) {
      api_.store.committer().SubmitFor(undo_.call.tenant_name,
                                       std::make_unique<GroupCommand>(*this, attempt));
    }
    engine::MutexLock lock(mutex_);
    while (running_ > 0) {
      finished_.Wait(mutex_);
    }
  }

  void Record(const Attempt& attempt) {
    const projections::Judgement& judgement = attempt.judgement;
    for (const std::size_t step : *attempt.group) {
      refusals_[step] = judgement.refusal ? judgement.refusal->detail : "";
    }
    has_met_cap_ |=
        judgement.refusal && judgement.refusal->reason == projections::RefusalReason::kOverCap;
    committed_ += judgement.refusal ? 0 : attempt.group->size();
    api_.reconciliations->CountStarts(judgement.reconciliations);
    api_.reconciliations->NoteFailedRules(plan_.steps()[attempt.group->front()].id, judgement);
  }

  absl::Status WriteWaves(const std::vector<UndoWave>& waves) {
    for (const UndoWave& wave : waves) {
      for (std::size_t first = 0; first < wave.size(); first += kUndoGroupsAtOnce) {
        RETURN_IF_ERROR(WriteGroups(
            std::span(wave).subspan(first, std::min(kUndoGroupsAtOnce, wave.size() - first))));
      }
    }
    return absl::OkStatus();
  }

  absl::Status WriteGroups(std::span<const UndoGroup> groups) {
    std::vector<Attempt> attempts;
    attempts.reserve(groups.size());
    for (const UndoGroup& group : groups) {
      attempts.push_back({&group});
    }
    for (int round = 1; !attempts.empty(); ++round) {
      ASSIGN_OR_RETURN(const KindsPtr newest, api_.catalog.Load(*api_.store.main().Last()));
      if (std::exchange(kinds_, newest) != newest) {
        plan_.CheckSpecs(kinds_->schemas, image_);
      }
      RETURN_IF_ERROR(plan_.CatchUp(deadline()));
      Submit(attempts);
      absl::Status failure;
      for (const Attempt& attempt : std::exchange(attempts, {})) {
        if (attempt.status.ok()) {
          Record(attempt);
        } else if (attempt.status == PrepareAgainError() ||
                   (absl::IsAborted(attempt.status) && round < kUndoAttempts)) {
          attempts.push_back({attempt.group});
        } else {
          failure.Update(attempt.status);
        }
      }
      RETURN_IF_ERROR(failure);
    }
    return absl::OkStatus();
  }

  const ResourceApi& api_;
  const UndoRequest& undo_;
  RollbackPlan& plan_;
  const projections::ResourcesImage& image_;
  KindsPtr kinds_;
  std::vector<std::string> refusals_;
  std::size_t committed_ = 0;
  bool has_met_cap_ = false;
  engine::Mutex mutex_;
  engine::CondVar finished_;
  std::size_t running_ ABSL_GUARDED_BY(mutex_) = 0;
};

// Returns a state of the step's resource in the image on which it was planned.
const engine::Payload& StateOfStep(const projections::RollbackStep& step,
                                   const projections::ResourcesImage& image) {
  return step.deletes() ? image.Find(step.id)->payload() : step.earlier;
}

void BeginUndoItem(const engine::Payload& payload, JsonWriter& json) {
  const projections::ResourceState state =
      projections::StateOf(projections::ResourceIn(payload.view()));
  json.BeginObject().Key("id").String(state.id).Key("kind").String(state.kind);
  json.Key("name").String(state.name).Key("href").String(state.href);
  json.Key("tenancy").Value(JsonObjectOf(state.tenancy));
}

void WriteUndoChange(const projections::RollbackStep& step, const projections::RuleContext& rules,
                     bool shows_states, JsonWriter& json) {
  const projections::ResourceEntry* entry = rules.image.Find(step.id);
  const bool reverts =
      !step.deletes() && entry != nullptr && !entry->is_deleting() &&
      !projections::HaveSameContent(projections::ResourceIn(step.earlier.view()), entry->table());
  BeginUndoItem(StateOfStep(step, rules.image), json);
  json.Key("action").String(step.deletes() ? "delete" : reverts ? "revert" : "restore");
  if (entry != nullptr && step.deletes() && DelayInUndo(*entry, rules).count() > 0) {
    json.Key("deletion").String("scheduled");
  } else if (entry != nullptr && entry->is_scheduled() && !step.deletes()) {
    json.Key("deletion").String(step.KeepsDeletion() ? "scheduled" : "cancelled");
  }
  if (reverts && shows_states) {
    for (const auto& [key, payload] :
         {std::pair("from", &entry->payload()), std::pair("to", &step.earlier)}) {
      std::string state;
      projections::AppendResourceState(projections::ResourceIn(payload->view()), rules.registry,
                                       state);
      json.Key(key).Raw(state);
    }
  }
  json.EndObject();
}

// Steps that share a transaction must fit into it.
UndoOrder OrderWithinLimit(const RollbackPlan& plan, const projections::ResourcesImage& image,
                           std::vector<projections::RollbackCheck>& checks) {
  for (const UndoWave& wave : OrderUndo(checks).waves) {
    for (const UndoGroup& group : wave) {
      std::size_t bytes = 0;
      for (const std::size_t step : group) {
        bytes += StateOfStep(plan.steps()[step], image).size();
      }
      if (bytes > engine::kMaxTransactionBytes) {
        checks[group.front()].obstacles.emplace_back(
            "it and the resources that need it exceed one transaction (4 MiB); undo the later "
            "part of the span first");
      }
    }
  }
  return OrderUndo(checks);
}

// Adds the steps that cannot be taken to `conflicts`, and returns the order of the others.
std::vector<UndoWave> OrderSteps(const ResourceApi& api, const RollbackPlan& plan,
                                 const UndoRequest& undo, const projections::RuleContext& rules,
                                 std::vector<UndoConflict>& conflicts) {
  const projections::TenantScope& tenant = undo.call.caller.tenant;
  projections::RollbackRequest all{{}, tenant};
  all.steps.reserve(plan.steps().size());
  for (const projections::RollbackStep& step : plan.steps()) {
    all.steps.push_back(&step);
  }
  std::vector<projections::RollbackCheck> checks = CheckRollback(all, rules);
  KeepReplacements(plan.steps(), conflicts, rules.image, tenant, checks);
  for (std::size_t step = 0; step < checks.size(); ++step) {
    if (std::string why = WhyKindIsForeign(api, rules, plan.steps()[step].id); !why.empty()) {
      checks[step].obstacles.push_back(std::move(why));
    }
    if (checks[step].obstacles.empty() &&
        GUARD_AGAINST("undo.except", undo.excepted.contains(plan.steps()[step].id))) {
      checks[step].obstacles.emplace_back("the request leaves it out");
    }
  }
  UndoOrder order = OrderWithinLimit(plan, rules.image, checks);
  for (std::size_t step = 0; step < checks.size(); ++step) {
    if (const std::optional<std::size_t> cause = order.blocked_by[step]) {
      const schemas::Resource& other =
          projections::ResourceIn(StateOfStep(plan.steps()[*cause], rules.image).view());
      conflicts.push_back(
          {StateOfStep(plan.steps()[step], rules.image),
           *cause == step ? JoinTexts(checks[step].obstacles, "; ")
           : std::ranges::count(checks[step].makes_room_for, *cause) > 0
               ? WhyReplacementStays(other, tenant)
           : !tenant.Sees(other)
               ? "it depends on a resource that the caller cannot see"
               : absl::StrFormat("it depends on %s '%s', which stays as it is",
                                 schemas::Text(other.kind()), schemas::Text(other.name()))});
    }
  }
  return std::move(order.waves);
}

absl::StatusOr<Response> RunUndo(const ResourceApi& api, const UndoRequest& undo,
                                 const engine::View& view, const UndoSpan& span) {
  const Request& request = *undo.call.request;
  ASSIGN_OR_RETURN(UndoFindings findings,
                   FindUndoSteps(api.store.journal(), view, span, request.deadline()));
  RollbackPlan plan(api, view, std::move(findings.steps));
  ASSIGN_OR_RETURN(const KindsPtr kinds, api.catalog.Load(view));
  engine::Footprint unused;
  ASSIGN_OR_RETURN(const projections::RuleContext rules,
                   RulesOf(*kinds, "", {view, view.at, unused}, api.cap));
  plan.CheckSpecs(kinds->schemas, rules.image);
  const std::vector<UndoWave> waves = OrderSteps(api, plan, undo, rules, findings.conflicts);
  UndoWriter writer(api, undo, plan, rules.image, kinds);
  if (const absl::Status written = IsDryRun(request) ? absl::OkStatus() : writer.Write(waves);
      !written.ok()) {
    Response response = StoreFailure(request, written, Outcome::kUnknown);
    const std::string what = absl::StrFormat(
        "the undo was interrupted after %d changes; repeat it to finish", writer.committed());
    response.body = ControlError(response.status, what, Outcome::kUnknown).body;
    return response;
  }
  const auto is_seen = [&span](const engine::Payload& state) {
    return GUARD("undo.shown-tenant", span.tenant.Sees(projections::ResourceIn(state.view())));
  };
  Response response;
  JsonWriter json(response.body);
  json.BeginObject().Key("until").Uint(engine::Raw(span.last)).Key("changes").BeginArray();
  for (const UndoWave& wave : waves) {
    for (const UndoGroup& group : wave) {
      for (const std::size_t place : group) {
        const projections::RollbackStep& step = plan.steps()[place];
        if (!writer.refusal(place).empty()) {
          findings.conflicts.push_back({StateOfStep(step, rules.image), writer.refusal(place)});
        } else if (is_seen(StateOfStep(step, rules.image))) {
          WriteUndoChange(step, rules, response.body.size() < kUndoStatesShownBytes, json);
        }
      }
    }
  }
  json.EndArray().Key("conflicts").BeginArray();
  for (const UndoConflict& conflict : findings.conflicts) {
    if (is_seen(conflict.state)) {
      BeginUndoItem(conflict.state, json);
      json.Key("why").String(conflict.why).EndObject();
    }
  }
  json.EndArray().EndObject();
  return response;
}

absl::StatusOr<Response> PlaceAndRunUndo(const ResourceApi& api, const UndoRequest& undo) {
  const engine::Deadline deadline = undo.call.request->deadline();
  ASSIGN_OR_RETURN(const engine::ViewPtr view, api.store.main().coalescer().JoinAndWait());
  PastPoint just_before = undo.since;
  if (auto* time = std::get_if<engine::Timestamp>(&just_before)) {
    --time->micros;
  } else {
    auto& tx = std::get<engine::Tx>(just_before);
    tx = engine::Tx{std::max<std::uint64_t>(engine::Raw(tx), 1) - 1};
  }
  ASSIGN_OR_RETURN(const auto before, TransactionAt(api.store, just_before, deadline));
  std::optional<engine::Tx> last;
  if (undo.until) {
    ASSIGN_OR_RETURN(last, TransactionAt(api.store, *undo.until, deadline));
  }
  if (!before) {
    return ControlError(400, "since is in the future");
  }
  if (last && *last < *before) {
    return ControlError(400, "until is before since");
  }
  return RunUndo(api, undo, *view,
                 {undo.actor, engine::Next(*before), last.value_or(std::max(view->tx, *before)),
                  undo.call.caller.tenant});
}

Response AnswerUndo(const ResourceApi& api, const Call& call) {
  auto undo = ReadUndoRequest(call);
  if (auto* refusal = std::get_if<Response>(&undo)) {
    return std::move(*refusal);
  }
  absl::StatusOr<Response> response = PlaceAndRunUndo(api, std::get<UndoRequest>(undo));
  if (absl::IsOutOfRange(response.status())) {
    return ControlError(410, engine::MessageOf(response.status()) + "; choose a later since");
  }
  if (absl::IsInvalidArgument(response.status())) {
    return ControlError(413,
                        "an undo covers at most 100,000 resources and 256 MiB of their states; "
                        "choose a shorter span");
  }
  return response.ok() ? *std::move(response)
                       : StoreFailure(*call.request, response.status(), Outcome::kNone);
}

}  // namespace

void InstallUndo(Host& host, const ResourceApi& api) {
  auto& quota = host.Keep<UndoQuota>();
  const auto enter = [&quota](const Call& call) -> std::optional<Response> {
    if (quota.Enter(call)) {
      return std::nullopt;
    }
    return ControlError(503, "too many such requests are waiting").With("Retry-After", "5");
  };
  const auto run = [&quota, api](const Call& call) {
    quota.Leave(call);
    return AnswerUndo(api, call);
  };
  host.routes.Add({{Method::kPost,
                    "/api/v1/undo",
                    Access::kUndo,
                    Blocking{&host.Keep<Workers>(1, std::size_t{256}), run, enter},
                    {.single = {kDryRunParameter}}}});
}

}  // namespace api
