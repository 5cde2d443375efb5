#include "api/dispatch/blocking_routes.h"

#include <utility>

#include "api/dispatch/job_steps.h"
#include "engine/base/guard.h"

namespace api {

void RunBlocking(const JobContext& context, const std::shared_ptr<RouteJob>& job,
                 const Blocking& action) {
  if (auto refusal = action.check ? action.check(job->call) : std::nullopt) {
    return job->Refuse(*std::move(refusal));
  }
  if (const absl::Status refusal = context.store.main().Last()->refusal;
      GUARD_AGAINST("identity.blocking-routes", action.needs_own_store && !refusal.ok())) {
    return job->Refuse(StoreFailure(job->request(), refusal, Outcome::kNone));
  }
  job->confirmed = nullptr;
  const auto task = [&context, job, &action] {
    ContainExceptions(job->request(), [&] {
      Response response = action.run(job->call);
      if (!GUARD("cursor.blocking", response.status == 503)) {
        const engine::ViewPtr view = context.store.main().Last();
        AddPosition(context.store, job->call.caller, view->tx, *view, response);
      }
      job->responder.Answer(std::move(response));
    });
  };
  const auto enqueue = [&context, job, &action, task] {
    if (!action.pool->Run([&context, job, task] { WithRoomToParse(context, *job, task); },
                          Work::kShort, job->call.tenant_name)) {
      job->Refuse(ControlError(503, "too many such requests are waiting").With("Retry-After", "5"));
    }
  };
  if (!action.park || !action.park(job->call, enqueue)) {
    enqueue();
  }
}

}  // namespace api
