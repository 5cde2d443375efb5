#include "api/dispatch/job_steps.h"

#include "api/http/trace.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"

namespace api {
namespace {

// A request waits this long for the audit's older entries. A shutdown waits for the request.
constexpr engine::Duration kBackfillTimeout = std::chrono::seconds(10);

}  // namespace

void LogThrownException(const Request& request, const std::exception& error) {
  engine::Log(engine::Severity::kError, "handler threw",
              {{"route", request.route()},
               {"request_id", request.id()},
               {"trace_id", TraceIdOf(request)},
               {"what", error.what()}});
}

void WithRoomToParse(const JobContext& context, RouteJob& job, absl::FunctionRef<void()> step) {
  if (auto refusal = context.parking.WithRoomToParse(job.call, step)) {
    job.responder.Answer(*std::move(refusal));
  }
}

WorkerChoice UsualWorkerOf(const Route& route) {
  if (const auto* read = std::get_if<Read>(&route.action)) {
    return {.pool = read->pool, .work = Work::kLong};
  }
  const auto* proven = std::get_if<ProvenRead>(&route.action);
  return {.pool = proven == nullptr ? nullptr : proven->pool, .work = Work::kShort};
}

void AfterBackfill(const JobContext& context, const std::shared_ptr<RouteJob>& job,
                   std::function<void()> resume) {
  if (!job->backfill_deadline) {
    job->backfill_deadline =
        engine::Deadline::After(kBackfillTimeout).EarlierOf(job->request().deadline());
  }
  if (job->backfill_deadline->HasPassed() || job->responder.Gone() ||
      GUARD("backfill.requests-wait", context.store.audit().LastComplete().ok())) {
    return resume();
  }
  context.store.runtime().AfterNextLook(
      [&context, job, post = context.post, resume = std::move(resume)] {
        post([&context, job, resume] { AfterBackfill(context, job, resume); });
      });
}

}  // namespace api
