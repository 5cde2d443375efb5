#include "api/dispatch/store_response.h"

#include "api/http/trace.h"
#include "engine/base/logging.h"
#include "engine/base/reason.h"
#include "engine/base/status_message.h"

namespace api {
namespace {

// Returns the message for the client. The store's own error text goes to the log only.
std::string_view Sentence(const absl::Status& why, std::optional<Outcome> outcome) {
  if (outcome == Outcome::kUnknown) {
    return "the commit outcome is unknown: the change may have been made";
  }
  if (const std::string_view sentence = engine::Sentence(engine::ReasonOf(why));
      !sentence.empty()) {
    return sentence;
  }
  switch (why.code()) {
    case absl::StatusCode::kResourceExhausted:
      return "too many requests wait for the store";
    case absl::StatusCode::kDataLoss:
      return "the stored history is damaged; `halo journal verify` says where";
    case absl::StatusCode::kInvalidArgument:
      return "the change exceeds the size limit of a record (1 MiB) or a transaction (4 MiB)";
    case absl::StatusCode::kDeadlineExceeded:
      return "the store did not answer in time";
    case absl::StatusCode::kUnavailable:
    case absl::StatusCode::kAborted:
    case absl::StatusCode::kUnknown:
      return "the store cannot be reached";
    default:
      return "an internal error";
  }
}

ProblemCode CodeOf(const Request& request, const absl::Status& why) {
  // On resource routes a damaged history is 503, whichever stream it is in.
  if (engine::ReasonOf(why) == engine::Reason::kAuditUnavailable &&
      !(AnswersProblems(request) && (absl::IsDataLoss(why) || absl::IsUnavailable(why)))) {
    return ProblemCode::kInternal;
  }
  // Known to be the store's trouble, and not ours, whatever its code says to the engine.
  if (engine::ReasonOf(why) != engine::Reason::kNone) {
    return ProblemCode::kUnavailable;
  }
  switch (why.code()) {
    case absl::StatusCode::kInvalidArgument:
      return ProblemCode::kPayloadTooLarge;
    case absl::StatusCode::kUnavailable:
    case absl::StatusCode::kDeadlineExceeded:
    case absl::StatusCode::kResourceExhausted:
    case absl::StatusCode::kAborted:
    case absl::StatusCode::kDataLoss:
    case absl::StatusCode::kUnknown:
      return ProblemCode::kUnavailable;
    default:
      return ProblemCode::kInternal;
  }
}

}  // namespace

Response StoreFailure(const Request& request, const absl::Status& why,
                      std::optional<Outcome> outcome) {
  const std::string_view sentence = Sentence(why, outcome);
  const ProblemCode code =
      outcome == Outcome::kUnknown ? ProblemCode::kUnavailable : CodeOf(request, why);
  const int status = ProblemStatus(code);
  engine::Log(status == 500 ? engine::Severity::kError : engine::Severity::kWarning,
              "store failed a request",
              {{"request_id", request.id()},
               {"trace_id", TraceIdOf(request)},
               {"path", request.path()},
               {"error", engine::MessageOf(why)}});
  if (status < 500) {
    outcome.reset();
  }
  Response response;
  if (AnswersProblems(request)) {
    Problem problem;
    problem.code = code;
    problem.detail = sentence;
    problem.outcome = outcome;
    response = ProblemResponse(request, problem);
  } else {
    response = ControlError(status, sentence, outcome);
  }
  if (status == 503) {
    response.With("Retry-After", "1");
  }
  return response;
}

void AddPosition(Store& store, const Caller& caller, engine::Tx tx, const engine::View& view,
                 Response& response) {
  if (caller.is_admin) {
    response.With("X-Halo-Tx", std::to_string(engine::Raw(tx)));
  }
  response.With("X-Halo-Cursor", store.cursors().ShowView(view));
}

}  // namespace api
