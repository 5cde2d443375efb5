#include "api/dispatch/mutation.h"

#include <string>
#include <utility>

#include <absl/strings/str_format.h>

#include "api/access/admission.h"
#include "api/dispatch/client_lease.h"
#include "api/dispatch/idempotency.h"
#include "api/dispatch/intent.h"
#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/reason.h"
#include "projections/digest_term.h"

namespace api {
namespace {

class MutationCommand final : public engine::Command {
 public:
  MutationCommand(Store& store, Call call, std::optional<engine::RetryKey> key, Mutation mutation,
                  Responder responder, MutationOptions options)
      : store_(store),
        call_(std::move(call)),
        fence_(FenceOf(call_).value_or(std::nullopt)),
        key_(std::move(key)),
        content_hash_(key_ ? ContentHashOf(*call_.request, &dictionary_) : std::string()),
        mutation_(std::move(mutation)),
        responder_(std::move(responder)),
        options_(std::move(options)) {}

  engine::Deadline deadline() const override { return call_.request->deadline(); }
  bool is_urgent() const override { return options_.is_urgent; }
  const engine::RetryKey* retry_key() const override { return key_ ? &*key_ : nullptr; }
  const engine::Fence* fence() const override {
    return GUARD("fence.in-commit", !fence_) ? nullptr : &*fence_;
  }

  bool Repeats(const engine::KeptAnswer& kept) const override {
    absl::StatusOr<Response> answer = DecodeAnswer(kept.answer, dictionary_);
    const auto hash = answer.ok() ? TakeContentHash(*answer) : std::nullopt;
    if (!hash) {
      is_withheld_ = kept.answer == ErasedAnswer();
      return is_withheld_ || Command::Repeats(kept);
    }
    // A person whose grants have changed may have lost the right to see the first response.
    is_withheld_ = GUARD_AGAINST("idempotency.other-grants",
                                 kept.key == key_.value().key && *hash != HashToKeep());
    return hash->starts_with(content_hash_);
  }
  bool IsFormerAnswer(const engine::KeptAnswer& /*kept*/) const override { return true; }

  engine::Proposal Decide(const engine::DecideContext& context) override {
    decided_at_ = context.view.tx;
    absl::StatusOr<Decision> decision = mutation_(call_, context);
    is_outdated_ =
        options_.prepare_again && !decision.ok() && decision.status() == PrepareAgainError();
    if (is_outdated_) {
      return {};
    }
    decision_ = decision.ok() ? *std::move(decision) : Decision{Failure(decision.status())};
    if (auto& audit = decision_.proposal.audit) {
      audit->ip = call_.caller.address;
      audit->request_id = call_.request->id();
      AddReason(call_, *audit);
    }
    decision_.proposal.handling.outlives_audit |= decision_.outlives_audit;
    return std::move(decision_.proposal);
  }

  std::string AnswerToKeep(const engine::CommandOutcome& outcome) override {
    return EncodeAnswer(WithContentHash(Tagged(decision_.response, outcome), HashToKeep()),
                        dictionary_);
  }

  void Finish(const engine::CommandOutcome& outcome) override {
    using Kind = engine::CommandOutcome::Kind;
    const Request& request = *call_.request;
    switch (outcome.kind) {
      case Kind::kCommitted:
        if (decision_.committed) {
          decision_.committed(outcome.tx);
        }
        if ((outcome.records.front().flags & engine::kAuditOwed) != 0) {
          engine::Log(engine::Severity::kError, "the change was made, but its audit entry is owed",
                      {{"request_id", request.id()}, {"path", request.path()}});
          return AnswerAt(outcome.tx,
                          ControlError(500, engine::Sentence(engine::Reason::kAuditUnavailable),
                                       Outcome::kDone));
        }
        return AnswerAt(outcome.tx, Tagged(std::move(decision_.response), outcome));
      case Kind::kNothing:
        if (is_outdated_) {
          return options_.prepare_again(call_, std::move(responder_));
        }
        return AnswerAt(decided_at_, Tagged(std::move(decision_.response), outcome));
      case Kind::kRepeated:
        return AnswerAgain(outcome);
      case Kind::kFailed:
        return responder_.Answer(Failure(outcome.why));
      case Kind::kUnknown:
        return responder_.Answer(StoreFailure(request, outcome.why, Outcome::kUnknown));
      case Kind::kKeyReused:
        return responder_.Answer(RefuseRequest(
            request, ProblemCode::kKeyReused, "this Idempotency-Key was used for another request"));
    }
  }

 private:
  std::string HashToKeep() const { return content_hash_ + engine::ToHex(key_.value().former_key); }

  Response Failure(const absl::Status& why) const {
    if (engine::IsFenced(why)) {
      return FencedResponse(*call_.request);
    }
    Response response = StoreFailure(*call_.request, why, Outcome::kNone);
    if (response.status == 503 && options_.unavailable_text != nullptr) {
      response.body = ControlError(503, options_.unavailable_text, Outcome::kNone).body;
    }
    return response;
  }

  const engine::Record* RecordIn(const engine::CommandOutcome& outcome,
                                 engine::StreamId stream) const {
    for (const engine::Record& record : outcome.records) {
      if (record.stream == stream && record.key == decision_.key) {
        return &record;
      }
    }
    return nullptr;
  }

  static engine::Position PositionAfter(const engine::Record* record, Decision::Version before) {
    if (record == nullptr) {
      return before.position;
    }
    return (record->flags & engine::kTombstone) != 0 ? engine::Position::kBeforeFirst
                                                     : record->position;
  }

  Response Tagged(Response response, const engine::CommandOutcome& outcome) const {
    const auto& [first, second] = decision_.versions;
    const engine::Record* record = RecordIn(outcome, first.stream);
    const engine::Position position = PositionAfter(record, first);
    if (!decision_.key.empty() && position != engine::Position::kBeforeFirst) {
      const std::uint64_t digest =
          record == nullptr ? first.digest
                            : projections::DigestTerm(record->key, record->payload.view());
      response.With("ETag", EntityTag(position, digest,
                                      PositionAfter(RecordIn(outcome, second.stream), second)));
    }
    return response;
  }

  void AnswerAgain(const engine::CommandOutcome& outcome) {
    if (is_withheld_) {
      return responder_.Answer(
          RefuseRequest(*call_.request, ProblemCode::kStateConflict, kAnswerIsGone));
    }
    absl::StatusOr<Response> kept = DecodeAnswer(outcome.answer, dictionary_);
    if (!kept.ok()) {
      return responder_.Answer(StoreFailure(*call_.request, kept.status(), Outcome::kUnknown));
    }
    TakeContentHash(*kept);
    kept->With("Idempotent-Replayed", "true");
    AnswerAt(outcome.tx, *std::move(kept));
  }

  void AnswerAt(engine::Tx tx, Response response) {
    AddPosition(store_, call_.caller, tx, *store_.main().Last(), response);
    responder_.Answer(std::move(response));
  }

  Store& store_;
  const Call call_;
  const std::optional<engine::Fence> fence_;  // The dispatcher has refused a malformed one.
  const std::optional<engine::RetryKey> key_;
  std::string dictionary_;
  const std::string content_hash_;
  const Mutation mutation_;
  Responder responder_;
  const MutationOptions options_;
  Decision decision_;
  bool is_outdated_ = false;
  mutable bool is_withheld_ = false;  // The answer that Repeats has judged must not be sent again.
  engine::Tx decided_at_ = engine::Tx::kBeforeFirst;
};

}  // namespace

absl::Status PrepareAgainError() {
  return absl::AbortedError("the state has changed since the write was validated");
}

std::unique_ptr<engine::Command> MakeCommand(Store& store, Call call,
                                             std::optional<engine::RetryKey> key, Mutation mutation,
                                             Responder responder, MutationOptions options) {
  return std::make_unique<MutationCommand>(store, std::move(call), std::move(key),
                                           std::move(mutation), std::move(responder),
                                           std::move(options));
}

std::string EntityTag(engine::Position resource, std::uint64_t digest, engine::Position status) {
  return digest == 0 ? absl::StrFormat(R"("%d-%d")", engine::Raw(resource), engine::Raw(status))
                     : absl::StrFormat(R"("%d-%d-%016x")", engine::Raw(resource),
                                       engine::Raw(status), digest);
}

Mutation UnlessTenantsAreUnknown(const TenantOptions& options, Mutation mutation) {
  return [&options, mutation = std::move(mutation)](
             const Call& call, const engine::DecideContext& context) -> absl::StatusOr<Decision> {
    if (auto refusal = RefuseUnknownTenants(options, *call.request, context.view)) {
      return Decision{*std::move(refusal)};
    }
    return mutation(call, context);
  };
}

}  // namespace api
