#include "api/dispatch/commit.h"

#include <memory>
#include <optional>

namespace api {
namespace {

struct CommitResult {
  engine::Mutex mutex;
  engine::CondVar finished;
  std::optional<absl::Status> status ABSL_GUARDED_BY(mutex);
};

class AwaitedCommand final : public engine::Command {
 public:
  AwaitedCommand(const Proposer& propose, engine::Deadline deadline, CommitResult& result)
      : propose_(propose), deadline_(deadline), result_(result) {}

  engine::Deadline deadline() const override { return deadline_; }

  engine::Proposal Decide(const engine::DecideContext& context) override {
    absl::StatusOr<engine::Proposal> proposal = propose_(context);
    decided_ = proposal.status();
    return std::move(proposal).value_or(engine::Proposal());
  }

  void Finish(const engine::CommandOutcome& outcome) override {
    engine::MutexLock lock(result_.mutex);
    result_.status = outcome.why.ok() ? decided_ : outcome.why;
    result_.finished.SignalAll();
  }

 private:
  const Proposer& propose_;
  const engine::Deadline deadline_;
  CommitResult& result_;
  absl::Status decided_;
};

}  // namespace

absl::Status Commit(engine::Committer& committer, const Proposer& propose,
                    engine::Deadline deadline) {
  CommitResult result;
  committer.Submit(std::make_unique<AwaitedCommand>(propose, deadline, result));
  engine::MutexLock lock(result.mutex);
  while (!result.status) {
    result.finished.WaitUntil(result.mutex, engine::Deadline::Infinite());
  }
  return *result.status;
}

absl::Status CommitAudit(engine::Committer& committer, const engine::AuditDraft& entry,
                         engine::Deadline deadline) {
  const auto propose = [&entry](const engine::DecideContext&) {
    return engine::Proposal{.records = {}, .audit = entry, .audits_alone = true};
  };
  return Commit(committer, propose, deadline);
}

engine::AuditDraft AuditDraftOf(const Call& call, std::string action, std::string target,
                                std::map<std::string, std::string> details) {
  return {call.caller.actor,
          std::move(action),
          std::move(target),
          call.caller.address,
          std::string(call.request->id()),
          std::move(details)};
}

}  // namespace api
