// A worker reads a resource, runs the command if that is needed, and reports the result.

#pragma once

#include "api/cli/adapter/applied_generations.h"
#include "api/cli/adapter/settings.h"
#include "api/cli/adapter/work_queue.h"
#include "engine/leader/elector.h"

namespace api::cli::adapter {

// Takes jobs until the queue is closed, and closes it if the server refuses the term's fence.
// Thread-safe; blocks.
void Work(const Settings& settings, engine::Term& term, const std::string& token, WorkQueue& queue,
          AppliedGenerations& applied);

}  // namespace api::cli::adapter
