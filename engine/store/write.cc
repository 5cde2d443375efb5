#include "engine/store/write.h"

#include "engine/base/guard.h"
#include "engine/base/sha256.h"
#include "engine/runtime/await.h"
#include "engine/store/user_code.h"

namespace engine {
namespace {

// An attempt ends with the caller's answer, or with an error after which nothing was written.
struct WriteAnswer {
  absl::StatusOr<WriteResult> result;
};

class WriteCommand final : public Command {
 public:
  WriteCommand(const StoreCore& core, WriteBody body, const WriteOptions& options,
               Deadline deadline)
      : core_(core), body_(body), options_(options), deadline_(deadline) {
    if (!GUARD("library.retry-key", options.retry_key.empty())) {
      key_ = RetryKey{Sha256Of(options.retry_key), Sha256Of(options.request)};
    }
  }

  std::shared_ptr<Awaited<WriteAnswer>> answer() const { return answer_; }

  Deadline deadline() const override { return deadline_; }
  const RetryKey* retry_key() const override { return key_ ? &*key_ : nullptr; }
  const Fence* fence() const override {
    return GUARD("library.fence", !options_.fence) ? nullptr : &*options_.fence;
  }

  Proposal Decide(const DecideContext& context) override {
    ViewReader state(core_, context);
    health_ = CheckHealthy(context.view);
    refusal_ = health_.ok() ? body_(state) : health_;
    return refusal_.ok() ? Proposal{state.TakeRecords(), options_.audit} : Proposal();
  }

  void Finish(const CommandOutcome& outcome) override { answer_->Set(AnswerOf(outcome)); }

 private:
  absl::StatusOr<WriteAnswer> AnswerOf(const CommandOutcome& outcome) const {
    switch (outcome.kind) {
      case CommandOutcome::Kind::kCommitted:
        return WriteAnswer{WriteResult{.tx = outcome.tx}};
      case CommandOutcome::Kind::kRepeated:
        return WriteAnswer{WriteResult{.tx = outcome.tx, .is_repeated = true}};
      case CommandOutcome::Kind::kKeyReused:
        return WriteAnswer{absl::AlreadyExistsError("the retry key was used for another request")};
      case CommandOutcome::Kind::kUnknown:
        return WriteAnswer{outcome.why};
      case CommandOutcome::Kind::kFailed:
        return outcome.why;
      case CommandOutcome::Kind::kNothing:
        break;
    }
    RETURN_IF_ERROR(health_);
    return GUARD("library.refusal", refusal_.ok()) ? WriteAnswer{WriteResult()}
                                                   : WriteAnswer{refusal_};
  }

  const StoreCore& core_;
  const WriteBody body_;
  const WriteOptions& options_;
  const Deadline deadline_;
  const std::shared_ptr<Awaited<WriteAnswer>> answer_ = std::make_shared<Awaited<WriteAnswer>>();
  std::optional<RetryKey> key_;
  absl::Status health_;
  absl::Status refusal_;
};

}  // namespace

absl::StatusOr<WriteResult> CommitWrite(StoreCore& core, WriteBody body,
                                        const WriteOptions& options, Deadline deadline) {
  WriteAnswer answer;
  const auto attempt = [&]() -> absl::Status {
    auto command = std::make_unique<WriteCommand>(core, body, options, deadline);
    const auto awaited = command->answer();
    core.runtime().committer().Submit(std::move(command));
    ASSIGN_OR_RETURN(answer, awaited->Wait());
    return absl::OkStatus();
  };
  RETURN_IF_ERROR(RetryUntil(deadline, attempt));
  return answer.result;
}

absl::StatusOr<WriteResult> Store::Write(const Decide& decide, const WriteOptions& options) {
  RETURN_IF_ERROR(CheckCallAllowed(AllowedCalls::kAll));
  if (options.fence) {
    RETURN_IF_ERROR(CheckLease(options.fence->lease, options.fence->holder));
  }
  const auto body = [&](ViewReader& state) { return state.Decide([&] { return decide(state); }); };
  return CommitWrite(*core_, body, options, core_->NewDeadline());
}

}  // namespace engine
