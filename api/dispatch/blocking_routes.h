// Runs the routes whose action is Blocking (route.h). Such a route reads and commits by itself.

#pragma once

#include <memory>

#include "api/dispatch/job.h"
#include "api/dispatch/job_context.h"

namespace api {

// Checks an admitted request on the caller's thread, and queues `action` in its pool, whose worker
// answers. Thread-safe; never blocks. `action` is that of the job's route, and `context` must
// outlive the request.
void RunBlocking(const JobContext& context, const std::shared_ptr<RouteJob>& job,
                 const Blocking& action);

}  // namespace api
