#include "api/control/requests/writer.h"

#include <absl/cleanup/cleanup.h>

#include "api/dispatch/idempotency.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/reason.h"
#include "engine/base/sha256.h"
#include "engine/base/status_message.h"

namespace api {
namespace {

// These threads stay free for other decisions while every place at the clone holds a thread.
constexpr int kDecisionThreads = 4;
constexpr std::size_t kMaxWaitingDecisions = 1024;
// A route has 150 seconds, and the rest is for cleaning up and for the last commit.
constexpr std::chrono::seconds kWriterRouteTime(130);
constexpr std::chrono::seconds kStepTime(10);
constexpr std::chrono::minutes kUpkeepInterval(1);
// A call waits this long for another replica that proposes the same change.
constexpr std::chrono::minutes kSameChangePatience(1);
// Each costs a call of the forge.
constexpr std::size_t kMostEqualBranches = 5;

Response RequestIsBusy() {
  return ControlError(409, "request is being decided");
}

// Returns the branches of the newest pull requests that were opened for the same edits.
std::vector<std::string> BranchesOfChange(const engine::View& view, const EffectWork& work) {
  std::vector<std::string> branches;
  const auto effects = engine::ImageIn<projections::Effects>(view);
  if (!effects.ok()) {
    return branches;
  }
  const std::string change = work.Change();
  for (const schemas::Effect* record : (*effects)->NewestFirst()) {
    if (schemas::Text(record->state()) != "done" ||
        schemas::Text(record->kind()) != work.audit.action ||
        branches.size() == kMostEqualBranches) {
      continue;
    }
    const EffectWork earlier = EffectWork::FromJson(schemas::Text(record->work()));
    if (earlier.Change() != change) {
      continue;
    }
    const std::string id(schemas::Text(record->id()));
    if (const auto branch = BranchOf(earlier.ToPullRequest(id)); branch.ok()) {
      branches.push_back(*branch);
    }
  }
  return branches;
}

Response NotRecorded(const EffectWork& work, const std::string& url, const absl::Status& why) {
  const std::string open = url.empty() ? "" : "; the pull request is open: " + url;
  if (absl::IsUnknown(why)) {
    return ControlError(503, "state store unavailable" + open, Outcome::kUnknown)
        .With("Retry-After", "1");
  }
  const std::string text(work.is_decision() ? "store failed: decision not recorded"
                                            : engine::Sentence(engine::Reason::kAuditUnavailable));
  return ControlError(500, text + open, Outcome::kNone);
}

// Finds the effects that are done or refused by the names of their branches.
class EndedEffects {
 public:
  explicit EndedEffects(engine::ViewPtr view) : view_(std::move(view)) {
    const auto effects = engine::ImageIn<projections::Effects>(*view_);
    const auto requests = engine::ImageIn<projections::Requests>(*view_);
    if (!effects.ok() || !requests.ok()) {
      return;
    }
    for (const schemas::Effect* record : (*effects)->NewestFirst()) {
      const std::string_view state = schemas::Text(record->state());
      bool is_refused = state == "abandoned";
      if (is_refused && schemas::Text(record->kind()) == kApproveAction) {
        // A request that is still pending gets the same pull request at its next approval.
        const auto request = (*requests)->Find(schemas::Text(record->target()));
        is_refused = GUARD("upkeep.denied", request && request->status == "denied");
      } else if (GUARD_AGAINST("upkeep.missed-retries", projections::HasMissedRetries(*record))) {
        // Only time has ended this proposal, and a lost history may have completed it.
        is_refused = false;
      }
      if (is_refused || state == "done") {
        by_ending_.emplace(proposals::BranchEnding(std::string(schemas::Text(record->id()))),
                           record);
      }
    }
  }

  bool empty() const { return by_ending_.empty(); }

  proposals::BranchWish WishFor(const std::string& branch) const {
    const std::size_t dash = std::min(branch.rfind('-'), branch.size());
    const auto [first, last] = by_ending_.equal_range(branch.substr(dash));
    for (auto found = first; found != last; ++found) {
      const auto effect = projections::RequestedEffect::From(*found->second);
      if (branch.find("-" + effect.target + "-") == std::string::npos) {
        continue;
      }
      if (effect.state != "done") {
        return {.is_refused = true};
      }
      // An earlier release did not keep the work.
      if (!effect.work.empty()) {
        return {.wanted = EffectWork::FromJson(effect.work).ToPullRequest(effect.id)};
      }
    }
    return {};
  }

 private:
  const engine::ViewPtr view_;
  std::multimap<std::string, const schemas::Effect*> by_ending_;
};

}  // namespace

Response PullRequestFailure(const absl::Status& why) {
  return ControlError(502, "could not open policy PR: " + engine::MessageOf(why));
}

PolicyWriter::PolicyWriter(Store& store, proposals::Repository repository,
                           const policy::Source* policy, Provisioning provisioning)
    : store_(store),
      repository_(std::move(repository)),
      policy_(policy),
      provisioning_(provisioning),
      next_upkeep_(engine::Deadline::After(kUpkeepInterval)),
      pool_(kDecisionThreads + (has_repository() ? CloneTurns::kPlaces : 0), kMaxWaitingDecisions) {
  if (has_repository()) {
    retries_.emplace("effects", std::chrono::seconds(1), [this] {
      RetryDue();
      TendIfDue();
    });
  }
}

Blocking PolicyWriter::Action(Check check, Handler handler) {
  const auto run = std::bind_front(std::move(handler), std::ref(*this));
  return {&pool_, run, [this, check = std::move(check)](const Call& call) {
            // The stored answer of a key comes before any refusal, and only the handler can get it.
            const bool has_key = call.request->Header("Idempotency-Key").has_value();
            return has_key ? std::nullopt : check(*this, call);
          }};
}

Response PolicyWriter::Run(const Call& call, const EffectWork& work) {
  const auto deadline = engine::Deadline::After(kWriterRouteTime);
  if (work.edits.empty()) {
    turns_.AwaitRetryOf(work.Subject());
    return RunClaimed(call, work, deadline);
  }
  if (const absl::Status turn = turns_.Enter(work.Subject(), work.is_decision()); !turn.ok()) {
    return absl::IsAlreadyExists(turn)
               ? RequestIsBusy()
               : ControlError(503, engine::MessageOf(turn)).With("Retry-After", "5");
  }
  const absl::Cleanup leave = [this] { turns_.Leave(); };
  return is_stopping_ ? StateUnavailable() : RunClaimed(call, work, deadline);
}

std::optional<Response> PolicyWriter::EndAfter(const Call* call, const CommitStep& step) {
  return Commit(call, step).value_or(StateUnavailable());
}

StepResult PolicyWriter::Commit(const Call* call, const CommitStep& step) {
  std::optional<engine::RetryKey> key;
  if (call != nullptr) {
    const auto given = RetryKeyOf(*call->request, call->caller);
    if (!given.ok()) {
      return ControlError(400, engine::MessageOf(given.status()));
    }
    if (given->has_value()) {
      key = {(*given)->key, engine::Sha256Of(ContentHashOf(*call->request)), (*given)->former_key};
    }
  }
  StepResult result = RunStep(store_.committer(), step, engine::Deadline::After(kStepTime), key);
  if (!result.ok()) {
    engine::Log(engine::Severity::kWarning, "store failed a decision or proposal",
                {{"error", engine::MessageOf(result.status())}});
  }
  return result;
}

Response PolicyWriter::RunClaimed(const Call& call, const EffectWork& work,
                                  engine::Deadline deadline) {
  SubjectClaim claim(store_.engine(), dead_claims_);
  if (const auto is_ours = work.is_decision() ? claim.Take(work.Subject()) : true;
      !is_ours.value_or(false)) {
    return is_ours.ok() ? RequestIsBusy() : StateUnavailable();
  }
  if (work.edits.empty()) {
    const auto done = Commit(&call, std::bind_front(CompleteWork, work, "", "", false));
    if (done.ok() && (*done)->status == 200 && work.audit.action != kApproveAction) {
      is_upkeep_due_ = true;
    }
    return done.ok() ? **done : NotRecorded(work, "", done.status());
  }
  if (const auto is_ours = claim.Take(work.Change(), kSameChangePatience);
      !is_ours.value_or(false)) {
    return is_ours.ok() ? ControlError(409, "this change is being proposed") : StateUnavailable();
  }
  if (call.request->Header("Idempotency-Key")) {
    // A call with the same key may have finished since the handler looked.
    const auto look = [](const engine::DecideContext&) { return StepDecision(); };
    if (auto stored = EndAfter(&call, look)) {
      return *stored;
    }
  }
  projections::RequestedEffect effect;
  const StepResult begun = Commit(nullptr, std::bind_front(BeginEffect, work, std::ref(effect)));
  if (absl::IsUnknown(begun.status())) {
    return ControlError(503, "state store unavailable; Halo may still open the pull request",
                        Outcome::kUnknown)
        .With("Retry-After", "1");
  }
  const std::optional<Response> end = begun.value_or(StateUnavailable());
  return end ? *end : Attempt(&call, effect, claim, deadline);
}

Response PolicyWriter::Attempt(const Call* call, projections::RequestedEffect effect,
                               SubjectClaim& claim, engine::Deadline deadline) {
  const EffectWork work = EffectWork::FromJson(effect.work);
  const proposals::Limit limit{
      deadline.EarlierOf(engine::Deadline::After(proposals::kProposalTime)), [&] {
        if (call == nullptr && turns_.MustRetryYield()) {
          return absl::CancelledError("a person was waiting for this retry");
        }
        return is_stopping_ ? absl::CancelledError("the server is stopping") : claim.KeepAlive();
      }};
  if (const auto known = unrecorded_urls_.extract(effect.id)) {
    effect.url = known.mapped();
  }
  proposals::PullRequest request = work.ToPullRequest(effect.id);
  request.is_repeated = effect.attempts > 1;
  request.equal_branches = BranchesOfChange(*store_.main().Last(), work);
  const absl::StatusOr<std::string> url =
      effect.url.empty() ? OpenPullRequest(repository_, request, limit) : effect.url;
  if (work.is_decision() && absl::IsAlreadyExists(url.status())) {
    EffectWork granted = work;
    granted.note += granted.note.empty() ? "" : "\n";
    granted.note += "No pull request was needed: the policy already grants this.";
    const auto done =
        Commit(call, std::bind_front(CompleteWork, granted, effect.id, "", call == nullptr));
    return done.ok() ? **done : NotRecorded(work, "", done.status());
  }
  Response response;
  if (url.ok()) {
    const auto done =
        Commit(call, std::bind_front(CompleteWork, work, effect.id, *url, call == nullptr));
    if (done.ok()) {
      return **done;
    }
    effect.url = *url;
    effect.last_error = "the pull request is open, but that could not be recorded";
    response = NotRecorded(work, *url, done.status());
  } else {
    effect.last_error = engine::MessageOf(url.status());
    response = ControlError(
        502, "could not open the pull request yet, and Halo will try again: " + effect.last_error);
  }
  if (absl::IsInvalidArgument(url.status()) || absl::IsAlreadyExists(url.status())) {
    effect.state = "abandoned";
    response = effect.kind == kToggleAction ? ControlError(422, effect.last_error)
                                            : PullRequestFailure(url.status());
  }
  const bool is_bad_input = response.status == 422 && effect.attempts == 1;
  if (!is_bad_input) {
    engine::Log(engine::Severity::kWarning, "an effect failed",
                {{"effect", effect.id}, {"state", effect.state}, {"error", effect.last_error}});
  }
  // If this fails too, the effect is retried as after a crash.
  if (!Commit(nullptr, std::bind_front(FailEffect, effect, is_bad_input)).ok() && url.ok()) {
    unrecorded_urls_[effect.id] = *url;
  }
  return response;
}

void PolicyWriter::RetryDue() {
  std::vector<projections::RequestedEffect> due;
  if (const engine::ViewPtr view = store_.main().Last();
      const auto* effects = engine::ImageIn<projections::Effects>(*view).value_or(nullptr)) {
    // Our clock only saves needless transactions; BeginRetry asks that of the store.
    for (const schemas::Effect* record : effects->Pending()) {
      if (record->retry_at() <= engine::SystemClock().Now().micros) {
        due.push_back(projections::RequestedEffect::From(*record));
      }
    }
  }
  for (projections::RequestedEffect& effect : due) {
    const auto org = policy_ == nullptr ? nullptr : policy_->Get().good;
    if (org == nullptr || is_stopping_ || !turns_.EnterRetry(effect.subject)) {
      return;
    }
    const absl::Cleanup leave = [this] { turns_.LeaveRetry(); };
    SubjectClaim claim(store_.engine(), dead_claims_);
    const EffectWork work = EffectWork::FromJson(effect.work);
    if (claim.Take(effect.subject).value_or(false) &&
        (!work.is_decision() || claim.Take(work.Change()).value_or(false)) &&
        !EndAfter(nullptr,
                  std::bind_front(BeginRetry, std::cref(*org), provisioning_, std::ref(effect)))) {
      Attempt(nullptr, effect, claim, engine::Deadline::Infinite());
    }
  }
}

void PolicyWriter::TendIfDue() {
  if (const auto org = policy_ == nullptr ? nullptr : policy_->Get().good) {
    const std::string before = std::exchange(tended_digest_, org->digest);
    if (!before.empty() && before != org->digest) {
      is_upkeep_due_ = true;
    }
  }
  if ((!is_upkeep_due_ && !next_upkeep_.HasPassed()) || !turns_.EnterRetry("upkeep")) {
    return;
  }
  const absl::Cleanup leave = [this] { turns_.LeaveRetry(); };
  is_upkeep_due_ = false;
  const EndedEffects ended(store_.main().Last());
  const proposals::Limit limit{engine::Deadline::After(kUpkeepInterval), [this] {
                                 return is_stopping_ || turns_.MustRetryYield()
                                            ? absl::CancelledError("the clone is needed")
                                            : absl::OkStatus();
                               }};
  const absl::Status status =
      ended.empty()
          ? absl::OkStatus()
          : upkeep_.Run(repository_, std::bind_front(&EndedEffects::WishFor, &ended), limit);
  if (absl::IsCancelled(status)) {
    is_upkeep_due_ = true;
    return;
  }
  next_upkeep_ = engine::Deadline::After(kUpkeepInterval);
  if (std::exchange(last_upkeep_, status) != status && !status.ok()) {
    engine::Log(engine::Severity::kWarning, "pull requests could not be refreshed or closed",
                {{"error", engine::MessageOf(status)}});
  }
}

}  // namespace api
