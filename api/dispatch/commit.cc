#include "api/dispatch/commit.h"

#include <memory>

#include "api/dispatch/idempotency.h"
#include "api/dispatch/intent.h"
#include "api/http/problem.h"
#include "engine/base/check.h"
#include "engine/base/status_macros.h"

namespace api {
namespace {

// The waiting thread owns this, and reads `result` only once the command has finished.
struct StepInFlight {
  StepResult Await() {
    engine::MutexLock lock(mutex);
    while (!is_finished) {
      finished.Wait(mutex);
    }
    return std::move(result);
  }

  engine::Deadline deadline;
  std::optional<engine::RetryKey> key;
  StepResult result = std::nullopt;
  engine::Mutex mutex = {};
  engine::CondVar finished = {};
  bool is_finished ABSL_GUARDED_BY(mutex) = false;
};

template <class Base>
class AwaitedCommand : public Base {
 public:
  template <class... Arguments>
  explicit AwaitedCommand(StepInFlight& flight, const Arguments&... arguments)
      : Base(arguments...), flight_(flight) {}

  engine::Deadline deadline() const override { return flight_.deadline; }
  // Each of these holds a thread, so they are few. Freezes and automatic kills are among them.
  bool is_urgent() const override { return true; }
  const engine::RetryKey* retry_key() const override {
    return flight_.key ? &*flight_.key : nullptr;
  }

  bool IsFormerAnswer(const engine::KeptAnswer& /*kept*/) const override { return true; }

  engine::Proposal Adopt(absl::StatusOr<StepDecision> decision) {
    if (!decision.ok()) {
      flight_.result = decision.status();
      return {};
    }
    flight_.result = std::move(decision->response);
    return std::move(decision->proposal);
  }

  std::string AnswerToKeep(const engine::CommandOutcome& /*outcome*/) override {
    ENGINE_CHECK(flight_.result->has_value());
    return EncodeAnswer(Response(**flight_.result).With("Idempotent-Replayed", "true"));
  }

  void Finish(const engine::CommandOutcome& outcome) override {
    engine::MutexLock lock(flight_.mutex);
    if (!outcome.why.ok()) {
      flight_.result = outcome.why;
    } else if (outcome.kind == engine::CommandOutcome::Kind::kRepeated) {
      flight_.result = DecodeAnswer(outcome.answer);
    } else if (outcome.kind == engine::CommandOutcome::Kind::kKeyReused) {
      flight_.result = ControlError(422, "this Idempotency-Key was used for another request");
    }
    flight_.is_finished = true;
    flight_.finished.SignalAll();
  }

 private:
  StepInFlight& flight_;
};

class AwaitedStep final : public AwaitedCommand<engine::Command> {
 public:
  AwaitedStep(StepInFlight& flight, const CommitStep& step) : AwaitedCommand(flight), step_(step) {}

  engine::Proposal Decide(const engine::DecideContext& context) override {
    return Adopt(step_(context));
  }

 private:
  const CommitStep& step_;
};

class AwaitedFencedStep final : public AwaitedCommand<engine::FencedCommand> {
 public:
  AwaitedFencedStep(StepInFlight& flight, const engine::Fence& fence, const FencedStep& step)
      : AwaitedCommand(flight, fence), step_(step) {}

 private:
  engine::Proposal DecideInTerm(const engine::DecideContext& context,
                                const engine::InTerm& term) override {
    return Adopt(step_(context, term));
  }

  const FencedStep& step_;
};

}  // namespace

StepResult RunStep(engine::Committer& committer, const CommitStep& step, engine::Deadline deadline,
                   std::optional<engine::RetryKey> key) {
  StepInFlight flight{deadline, std::move(key)};
  committer.Submit(std::make_unique<AwaitedStep>(flight, step));
  return flight.Await();
}

StepResult RunFencedStep(engine::Committer& committer, const engine::Fence& fence,
                         const FencedStep& step, engine::Deadline deadline,
                         std::optional<engine::RetryKey> key) {
  StepInFlight flight{deadline, std::move(key)};
  committer.Submit(std::make_unique<AwaitedFencedStep>(flight, fence, step));
  return flight.Await();
}

absl::Status Commit(engine::Committer& committer, const Proposer& propose,
                    engine::Deadline deadline) {
  const auto step = [&](const engine::DecideContext& context) -> absl::StatusOr<StepDecision> {
    ASSIGN_OR_RETURN(engine::Proposal proposal, propose(context));
    return StepDecision{.proposal = std::move(proposal)};
  };
  return RunStep(committer, step, deadline).status();
}

absl::Status CommitAudit(engine::Committer& committer, const engine::AuditDraft& entry,
                         engine::Deadline deadline) {
  const auto propose = [&entry](const engine::DecideContext&) {
    return engine::Proposal{.records = {}, .audit = entry, .handling = {.audits_alone = true}};
  };
  return Commit(committer, propose, deadline);
}

engine::AuditDraft AuditDraftOf(const Call& call, std::string action, std::string target,
                                std::map<std::string, std::string> details) {
  engine::AuditDraft entry{call.caller.actor,
                           std::move(action),
                           std::move(target),
                           call.caller.address,
                           std::string(call.request->id()),
                           std::move(details)};
  AddReason(call, entry);
  return entry;
}

}  // namespace api
