// These functions move a job to its next step, which has to wait for a worker, for the kinds or for
// the audit. Admission, reads and writes share them.
//
// Any thread that has the job may call them, and none of them blocks. A `step` takes the job as its
// argument. The context must outlive the wait.

#pragma once

#include <exception>
#include <functional>
#include <memory>
#include <utility>

#include <absl/functional/function_ref.h>

#include "api/dispatch/job.h"
#include "api/dispatch/job_context.h"
#include "api/dispatch/kind_catalog.h"

namespace api {

void LogThrownException(const Request& request, const std::exception& error);

// Runs `step` at once. If a handler throws, its own request gets 500, and the other requests of the
// catch-up go on.
void ContainExceptions(const Request& request, const auto& step) {
  try {
    step();
  } catch (const std::exception& error) {
    LogThrownException(request, error);
  }
}

// Runs `step` at once, or refuses the request if there is no room to parse its body. It reads
// through a large body first, so call it on a worker.
void WithRoomToParse(const JobContext& context, RouteJob& job, absl::FunctionRef<void()> step);

// WorkerChoice says where a step runs.
struct WorkerChoice {
  Workers* pool = nullptr;  // If it is null, the server's workers run the step.
  Work work = Work::kShort;
  // A cheap step runs even if the client looks gone. A client that has only closed its sending side
  // looks gone, and still expects its answer.
  bool is_cheap = false;
};

// Returns the choice for a step before the answer. A Read can be long, so it has other workers than
// writes and proven reads.
WorkerChoice UsualWorkerOf(const Route& route);

// Runs `step` on a worker, or fails the request if the queue is full.
template <class JobType, class Step>
void OnWorker(const JobContext& context, const std::shared_ptr<JobType>& job, WorkerChoice choice,
              Step step) {
  const auto task = [&context, job, step, is_cheap = choice.is_cheap] {
    if (is_cheap || !job->responder.Gone()) {
      WithRoomToParse(context, *job, [&] { step(job); });
    }
  };
  Workers& pool = choice.pool == nullptr ? context.workers : *choice.pool;
  if (!pool.Run(task, choice.work, job->call.tenant_name)) {
    job->Fail(absl::ResourceExhaustedError("the workers' queue is full"));
  }
}

// Gives a request about resources the kinds of `job->view`, and runs `step`. That happens at once,
// unless the kinds have to be compiled first. Then it happens on the I/O thread.
template <class JobType, class Step>
void WithKinds(const JobContext& context, const std::shared_ptr<JobType>& job, Step step) {
  if (context.kinds == nullptr || !IsAboutResources(job->route->access)) {
    return step(job);
  }
  const auto resume = [&context, job, step](absl::StatusOr<KindsPtr> kinds) {
    // A write fails in the committer, where a retry can still get its stored response.
    if (!kinds.ok() &&
        (std::holds_alternative<Read>(job->route->action) || job->call.kinds != nullptr)) {
      return job->Fail(kinds.status());
    }
    job->call.kinds = kinds.ok() ? *std::move(kinds) : context.kinds->Newest();
    ContainExceptions(job->request(), [&] { step(job); });
  };
  if (auto known = context.kinds->Find(*job->view); !known.ok() || *known != nullptr) {
    return resume(std::move(known));
  }
  context.kinds->LoadLater(job->view,
                           [post = context.post, resume](const absl::StatusOr<KindsPtr>& kinds) {
                             post(std::bind_front(resume, kinds));
                           });
}

// Calls `resume` when the replica has read the audit's older entries: at once if it has them, and
// otherwise on the I/O thread. After a timeout the request goes on, and fails if it needs one.
void AfterBackfill(const JobContext& context, const std::shared_ptr<RouteJob>& job,
                   std::function<void()> resume);

}  // namespace api
