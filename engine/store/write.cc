#include "engine/store/write.h"

#include <algorithm>

#include "engine/base/guard.h"
#include "engine/base/status_message.h"
#include "engine/store/call.h"
#include "engine/store/retry_key.h"
#include "engine/tables/disk/disk_store.h"
#include "engine/tables/user_code.h"

namespace engine::inline libhalo {
namespace {

// The committer keeps a deadline itself and knows the outcome best, so it gets this much longer.
constexpr Duration kCommitterGrace = std::chrono::milliseconds(250);

// Neither function runs once the call has ended.
struct WriteSteps {
  // Adds the changes to `state`, and may set the result that a retry will get.
  std::function<absl::Status(ViewReader& state, std::optional<std::string>& result)> decide;
  // Optional. It gets the stored answer in a retry.
  std::function<absl::Status(std::string_view answer)> repeat = {};
  Pin pin = Pin::kJob;
};

using WriteCallback = Store::Callback<absl::StatusOr<WriteResult>>;

class WriteCall final : public Call {
 public:
  WriteCall(StoreCore& core, WriteSteps steps, const WriteOptions& options, WriteCallback done)
      : Call(core.timers(), core.NewDeadline(options.timeout), kCommitterGrace),
        core_(core),
        steps_(std::move(steps)),
        audit_(options.audit),
        fence_(options.fence ? options.fence : core.callbacks().default_fence()),
        is_fenced_by_default_(!options.fence),
        tenant_(options.tenant),
        done_(std::move(done)) {
    if (!GUARD("library.retry-key", options.retry_key.empty())) {
      key_ = RetryKeyOf(options);
    }
  }

 private:
  // The committer owns one of these for each attempt.
  struct Submitted final : Command {
    explicit Submitted(std::shared_ptr<WriteCall> of) : call(std::move(of)) {}

    Deadline deadline() const override { return call->deadline(); }
    const RetryKey* retry_key() const override { return call->key_ ? &*call->key_ : nullptr; }
    bool Repeats(const KeptAnswer& kept) const override { return IsSameRequest(kept, *call->key_); }
    bool IsFormerAnswer(const KeptAnswer& kept) const override { return IsOfAnyTenant(kept); }
    const Fence* fence() const override {
      return GUARD("library.fence", !call->fence_) ? nullptr : &*call->fence_;
    }
    Pin pin() const override {
      if (GUARD_AGAINST("placed.fence-pins", call->fence_.has_value())) {
        return Pin::kFence;
      }
      return call->audit_ ? Pin::kAudit : call->steps_.pin;
    }
    Proposal Decide(const DecideContext& context) override { return call->Decide(context, result); }
    std::string AnswerToKeep(const CommandOutcome& /*outcome*/) override {
      return AnswerWith(result);
    }
    void Finish(const CommandOutcome& outcome) override { call->EndAttempt(call->Note(outcome)); }

    const std::shared_ptr<WriteCall> call;
    std::optional<std::string> result;
  };

  void Attempt() override {
    core_.runtime().committer().SubmitFor(
        tenant_,
        std::make_unique<Submitted>(std::static_pointer_cast<WriteCall>(shared_from_this())));
  }

  Proposal Decide(const DecideContext& context, std::optional<std::string>& result) {
    const MutexLock lock(mutex_);
    if (GUARD_AGAINST("library.ended-write", has_ended())) {
      return {};
    }
    ViewReader state(core_.declared(), context);
    health_ = CheckHealthy(context.view);
    // The view may be old. This read lets the write commit only if no retirement has come since.
    if (GUARD_AGAINST("releases.write-reads-row", core_.options().release != 0)) {
      state.oldest_release();
    }
    refusal_ = health_.ok() ? steps_.decide(state, result) : health_;
    for (const TableSpec* table : state.barred_tables()) {
      core_.unique_indexes().NoteRefusal(*table);
    }
    // A failed read of the local disk is no refusal, so the write waits for the repair.
    if (GUARD_AGAINST("disk.no-refusal", IsDiskFault(refusal_))) {
      health_ = refusal_;
    }
    seen_ = context.view.tx;
    Proposal proposal = refusal_.ok() ? Proposal{state.TakeRecords(), audit_} : Proposal();
    proposal.shares_commit = true;
    may_commit_ = !proposal.records.empty();
    return proposal;
  }

  // Sets the caller's result, or returns an error after which nothing was written.
  absl::Status Note(const CommandOutcome& outcome) {
    const MutexLock lock(mutex_);
    switch (outcome.kind) {
      case CommandOutcome::Kind::kCommitted:
        result_ = WriteResult{.tx = outcome.tx};
        break;
      case CommandOutcome::Kind::kRepeated:
        result_ = has_ended() ? StoppedError() : Repeat(outcome);
        break;
      case CommandOutcome::Kind::kKeyReused:
        result_ = absl::AlreadyExistsError("the retry key was used for another request");
        break;
      case CommandOutcome::Kind::kUnknown:
        result_ = outcome.why;
        break;
      case CommandOutcome::Kind::kFailed:
        may_commit_ = false;
        return outcome.why;
      case CommandOutcome::Kind::kNothing:
        RETURN_IF_ERROR(health_);
        result_ = GUARD("library.refusal", refusal_.ok())
                      ? absl::StatusOr<WriteResult>(
                            WriteResult{.tx = std::max(seen_, outcome.tx), .has_changes = false})
                      : refusal_;
        break;
    }
    return absl::OkStatus();
  }

  absl::StatusOr<WriteResult> Repeat(const CommandOutcome& outcome) const {
    if (GUARD_AGAINST("library.stored-result", steps_.repeat != nullptr)) {
      RETURN_IF_ERROR(steps_.repeat(outcome.answer));
    }
    return WriteResult{.tx = outcome.tx, .is_repeated = true};
  }

  void Finish(const absl::Status& status) override {
    absl::StatusOr<WriteResult> result;
    {
      const MutexLock lock(mutex_);
      if (status.ok()) {
        result = result_;
      } else if (GUARD_AGAINST("library.abandoned-commit", may_commit_)) {
        result = absl::UnknownError("the write may have committed: " + MessageOf(status));
      } else if (IsFenced(status) && is_fenced_by_default_) {
        result = FencedError(*fence_,
                             "this leader's term has ended, so return from its function; to write "
                             "after a term on purpose, write from another thread");
      } else {
        result = status;
      }
    }
    std::exchange(done_, nullptr)(std::move(result));
  }

  StoreCore& core_;
  const WriteSteps steps_;
  const std::optional<AuditDraft> audit_;
  const std::optional<Fence> fence_;
  const bool is_fenced_by_default_;
  const std::string tenant_;
  std::optional<RetryKey> key_;
  WriteCallback done_;
  Mutex mutex_;  // Finish takes it, so it waits for a step that is running.
  absl::Status health_ ABSL_GUARDED_BY(mutex_);
  absl::Status refusal_ ABSL_GUARDED_BY(mutex_);
  Tx seen_ ABSL_GUARDED_BY(mutex_) = Tx::kBeforeFirst;
  bool may_commit_ ABSL_GUARDED_BY(mutex_) = false;
  absl::StatusOr<WriteResult> result_ ABSL_GUARDED_BY(mutex_);
};

absl::Status CheckWrite(const StoreCore& core, const TypelessWrite& write,
                        const WriteOptions& options) {
  RETURN_IF_ERROR(CheckCallAllowed(AllowedCalls::kAll));
  RETURN_IF_ERROR(CheckTimeout(options.timeout));
  if (!GUARD("library.key-with-request", options.retry_key.empty() || !options.request.empty())) {
    return absl::InvalidArgumentError(
        "a retry key needs its request; add .request with the arguments of the call");
  }
  if (write.has_result && !write.save_result && !options.retry_key.empty()) {
    return absl::InvalidArgumentError(
        "a retry key stores the result, so its type needs an engine::ResultCodec");
  }
  if (!options.metadata.all().empty() && !core.declared().Locate(Store::MetadataLog()).ok()) {
    return absl::InvalidArgumentError(
        "a write with metadata needs Store::MetadataLog() among the streams of Open");
  }
  return options.fence ? CheckLease(options.fence->lease, options.fence->holder) : absl::OkStatus();
}

absl::Status LoadResult(const TypelessWrite& write, std::string_view answer) {
  const std::optional<std::string_view> result = ResultIn(answer);
  if (!result && !write.is_result_optional) {
    return absl::AlreadyExistsError(
        "the retry key has committed, but no result is stored; a result that is a std::optional "
        "would be empty");
  }
  const absl::Status loaded =
      RunUserCode(AllowedCalls::kNone, [&] { return write.load_result(result); });
  return loaded.ok() ? loaded
                     : absl::AlreadyExistsError(
                           "the retry key has committed, but its result cannot be read: " +
                           MessageOf(loaded));
}

// `write` must stay until `done` runs.
void StartWrite(StoreCore& core, const TypelessWrite& write, const WriteOptions& options,
                WriteCallback done) {
  const bool stores_result = write.has_result && !options.retry_key.empty();
  WriteSteps steps{[&write, stores_result, metadata = options.metadata](
                       ViewReader& state, std::optional<std::string>& result) {
    const auto decide = [&] {
      Decision decision = write.decide(state);
      if (decision.ok() && stores_result) {
        result = write.save_result();
      }
      return decision;
    };
    return state.Decide(decide, /*spare_bytes=*/0, metadata);
  }};
  steps.pin = Pin::kNone;
  if (stores_result) {
    steps.repeat = std::bind_front(LoadResult, std::cref(write));
  }
  std::make_shared<WriteCall>(core, std::move(steps), options, std::move(done))->Start();
}

}  // namespace

absl::StatusOr<WriteResult> CommitWrite(StoreCore& core,
                                        absl::FunctionRef<absl::Status(ViewReader& state)> body,
                                        const WriteOptions& options, AfterStop after_stop) {
  const WriteSteps steps{
      [body](ViewReader& state, std::optional<std::string>& /*result*/) { return body(state); }};
  return Await<WriteResult>([&](WriteCallback done) {
    const auto call = std::make_shared<WriteCall>(core, steps, options, std::move(done));
    after_stop == AfterStop::kTriesOnce ? call->StartAfterStop() : call->Start();
  });
}

void StartCommitWrite(StoreCore& core, std::function<absl::Status(ViewReader& state)> body,
                      const WriteOptions& options, WriteCallback done) {
  WriteSteps steps{
      [body = std::move(body)](ViewReader& state, std::optional<std::string>& /*result*/) {
        return body(state);
      }};
  std::make_shared<WriteCall>(core, std::move(steps), options, std::move(done))->Start();
}

absl::StatusOr<WriteResult> Store::Commit(const TypelessWrite& write, const WriteOptions& options) {
  const auto commit = [&]() -> absl::StatusOr<WriteResult> {
    RETURN_IF_ERROR(CheckWrite(*core_, write, options));
    return Await<WriteResult>(
        [&](WriteCallback done) { StartWrite(*core_, write, options, std::move(done)); });
  };
  return core_->watch().Run("Write", commit, options.metadata);
}

// The callback owns the write, so the caller's functions are destroyed on the callbacks' thread.
void Store::CommitAsync(TypelessWrite write, const WriteOptions& options, WriteCallback done) {
  auto owned = std::make_unique<const TypelessWrite>(std::move(write));
  const TypelessWrite& kept = *owned;
  const absl::Status refusal = CheckWrite(*core_, kept, options);
  core_->callbacks().Run<absl::StatusOr<WriteResult>>(
      core_->watch().Begin("Write", options.metadata), refusal,
      [owned = std::move(owned), done = std::move(done)](
          absl::StatusOr<WriteResult> result) mutable { done(std::move(result)); },
      [&](WriteCallback end) { StartWrite(*core_, kept, options, std::move(end)); });
}

absl::StatusOr<WriteResult> Store::Write(const Decide& decide, const WriteOptions& options) {
  return Commit({std::cref(decide)}, options);
}

void Store::WriteAsync(Decide decide, const WriteOptions& options, WriteCallback done) {
  CommitAsync({std::move(decide)}, options, std::move(done));
}

}  // namespace engine::inline libhalo
