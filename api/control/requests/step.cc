#include "api/control/requests/step.h"

#include "api/dispatch/idempotency.h"
#include "engine/base/logging.h"
#include "engine/base/sha256.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api {
namespace {

struct StepInFlight {
  const CommitStep& step;
  std::optional<engine::RetryKey> key = {};
  engine::Deadline deadline = engine::Deadline::After(std::chrono::seconds(10));
  absl::StatusOr<Response> response = GoOn();
  engine::Mutex mutex = {};
  engine::CondVar finished = {};
  bool is_finished = false;
};

class StepCommand final : public engine::Command {
 public:
  explicit StepCommand(StepInFlight& flight) : flight_(flight) {}

  engine::Deadline deadline() const override { return flight_.deadline; }
  const engine::RetryKey* retry_key() const override {
    return flight_.key ? &*flight_.key : nullptr;
  }

  engine::Proposal Decide(const engine::DecideContext& context) override {
    absl::StatusOr<Decision> decision = flight_.step(context);
    if (!decision.ok()) {
      flight_.response = decision.status();
      return {};
    }
    flight_.response = std::move(decision->response);
    return std::move(decision->proposal);
  }

  std::string AnswerToKeep(const engine::CommandOutcome& /*outcome*/) override {
    return EncodeAnswer(Response(*flight_.response).With("Idempotent-Replayed", "true"));
  }

  void Finish(const engine::CommandOutcome& outcome) override {
    using enum engine::CommandOutcome::Kind;
    engine::MutexLock lock(flight_.mutex);
    if (outcome.kind == kRepeated) {
      flight_.response = DecodeAnswer(outcome.answer);
    } else if (outcome.kind == kKeyReused) {
      flight_.response = ControlError(422, "this Idempotency-Key was used for another request");
    } else if (outcome.kind == kUnknown) {
      flight_.response = absl::UnknownError(outcome.why.message());
    } else if (outcome.kind == kFailed) {
      flight_.response = outcome.why;
    }
    flight_.is_finished = true;
    flight_.finished.SignalAll();
  }

 private:
  StepInFlight& flight_;
};

}  // namespace

Response GoOn() {
  return JsonResponse(100, "");
}

absl::StatusOr<Response> RunStep(Store& store, const Call* call, const CommitStep& step) {
  StepInFlight flight{step};
  if (call != nullptr) {
    const auto key = RetryKeyOf(*call->request, call->caller);
    if (!key.ok()) {
      return ControlError(400, engine::MessageOf(key.status()));
    }
    if (key->has_value()) {
      flight.key = {(*key)->key, engine::Sha256Of(ContentHashOf(*call->request))};
    }
  }
  store.committer().Submit(std::make_unique<StepCommand>(flight));
  engine::MutexLock lock(flight.mutex);
  while (!flight.is_finished) {
    flight.finished.Wait(flight.mutex);
  }
  if (!flight.response.ok()) {
    engine::Log(engine::Severity::kWarning, "store failed a decision or proposal",
                {{"error", engine::MessageOf(flight.response.status())}});
  }
  return flight.response;
}

std::optional<Response> EndOfRoute(const absl::StatusOr<Response>& result) {
  Response response = result.value_or(StateUnavailable());
  return response.status == GoOn().status ? std::nullopt : std::optional(std::move(response));
}

}  // namespace api
