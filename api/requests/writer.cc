#include "api/requests/writer.h"

#include <absl/cleanup/cleanup.h>

#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/reason.h"
#include "engine/base/status_message.h"

namespace api {
namespace {

constexpr std::size_t kWriterPlaces = 1 + 16;
// A route has 150 seconds, and the rest is for cleaning up and for the last commit.
constexpr std::chrono::seconds kWriterRouteTime(130);
constexpr char kBeingDecided[] = "request is being decided";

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

}  // namespace

Response PullRequestFailure(const absl::Status& why) {
  return ControlError(502, "could not open policy PR: " + engine::MessageOf(why));
}

PolicyWriter::PolicyWriter(Store& store, proposals::Repository repository)
    : store_(store), repository_(std::move(repository)), pool_(1, kWriterPlaces) {
  if (has_repository()) {
    retries_.emplace("effects", std::chrono::seconds(1), [this] { RetryDue(); });
  }
}

std::optional<Response> PolicyWriter::TakePlace(const Call& call) {
  const std::string_view id = call.request->PathParameter("id");
  engine::MutexLock lock(mutex_);
  for (const auto& [other, deadline] : places_) {
    if (!id.empty() && !GUARD("requests.one-place", other->PathParameter("id") != id)) {
      return ControlError(409, kBeingDecided);
    }
  }
  if (places_.size() == kWriterPlaces) {
    return ControlError(503, "too many proposals are waiting").With("Retry-After", "5");
  }
  places_.emplace(call.request, engine::Deadline::After(kWriterRouteTime));
  return std::nullopt;
}

Blocking PolicyWriter::InTurn(Check check, Handler handler) {
  const auto run = [this, handler](const Call& call) {
    const absl::Cleanup leave = [&] {
      engine::MutexLock lock(mutex_);
      places_.erase(call.request);
    };
    const auto deadline = [&] {
      engine::MutexLock lock(mutex_);
      return places_.at(call.request);
    };
    return handler(*this, call, deadline());
  };
  return {&pool_, run, [this, check](const Call& call) {
            // The stored answer of a key comes before any refusal, and only the handler can get it.
            const bool has_key = call.request->Header("Idempotency-Key").has_value();
            const auto refusal = has_key ? std::nullopt : check(*this, call);
            return refusal ? refusal : TakePlace(call);
          }};
}

Response PolicyWriter::Run(const Call& call, const EffectWork& work, engine::Deadline deadline) {
  SubjectClaim claim(store_.engine(), work.Subject());
  const absl::StatusOr<bool> is_ours = claim.Take();
  if (!is_ours.ok()) {
    return StateUnavailable();
  }
  if (!*is_ours) {
    return ControlError(409, work.is_decision() ? kBeingDecided : "this change is being proposed");
  }
  if (work.edits.empty()) {
    const auto done = RunStep(store_, &call, std::bind_front(CompleteWork, work, "", false));
    return done.ok() ? *done : NotRecorded(work, "", done.status());
  }
  projections::Effect effect;
  const auto end =
      EndOfRoute(RunStep(store_, nullptr, std::bind_front(BeginEffect, work, std::ref(effect))));
  return end ? *end : Attempt(&call, effect, claim, deadline);
}

Response PolicyWriter::Attempt(const Call* call, projections::Effect effect, SubjectClaim& claim,
                               engine::Deadline deadline) {
  const EffectWork work = EffectWork::FromJson(effect.work);
  const proposals::Limit limit{
      deadline.EarlierOf(engine::Deadline::After(proposals::kProposalTime)), [&] {
        return is_stopping_ ? absl::CancelledError("the server is stopping") : claim.KeepAlive();
      }};
  const absl::StatusOr<std::string> url =
      effect.url.empty() ? OpenPullRequest(repository_, work.ToPullRequest(effect.id), limit)
                         : effect.url;
  Response response;
  if (url.ok()) {
    const auto done =
        RunStep(store_, call, std::bind_front(CompleteWork, work, *url, call == nullptr));
    if (done.ok()) {
      return *done;
    }
    effect.url = *url;
    effect.last_error = "the pull request is open, but that could not be recorded";
    response = NotRecorded(work, *url, done.status());
  } else {
    effect.last_error = engine::MessageOf(url.status());
    response = PullRequestFailure(url.status());
  }
  if (absl::IsInvalidArgument(url.status()) || absl::IsAlreadyExists(url.status())) {
    effect.state = "abandoned";
    response = effect.kind == kToggleAction ? ControlError(422, effect.last_error) : response;
  }
  const bool is_bad_input = response.status == 422 && effect.attempts == 1;
  if (!is_bad_input) {
    engine::Log(engine::Severity::kWarning, "an effect failed",
                {{"effect", effect.id}, {"state", effect.state}, {"error", effect.last_error}});
  }
  // If this fails too, the effect is retried as after a crash.
  RunStep(store_, nullptr, std::bind_front(FailEffect, effect, is_bad_input)).IgnoreError();
  return response;
}

void PolicyWriter::RetryDue() {
  std::vector<projections::Effect> due;
  if (const engine::ViewPtr view = store_.main().Last();
      const auto* effects = engine::ImageIn<projections::Effects>(*view).value_or(nullptr)) {
    // Our clock only saves needless transactions; BeginRetry asks that of the store.
    for (const schemas::Effect* record : effects->Pending()) {
      if (record->retry_at() <= engine::SystemClock().Now().micros) {
        due.push_back(projections::Effect::From(*record));
      }
    }
  }
  for (projections::Effect& effect : due) {
    // People who wait for the clone come first.
    if (engine::MutexLock lock(mutex_); is_stopping_ || !places_.empty()) {
      return;
    }
    SubjectClaim claim(store_.engine(), effect.subject);
    if (claim.Take().value_or(false) &&
        !EndOfRoute(RunStep(store_, nullptr, std::bind_front(BeginRetry, std::ref(effect))))) {
      Attempt(nullptr, effect, claim, engine::Deadline::Infinite());
    }
  }
}

}  // namespace api
