// DeletionJob carries out the deletions whose delay has passed (docs/deletion-delay.md).
//
// Every replica runs it. Each step is judged again in its commit, so only one of them takes it.

#pragma once

#include <atomic>

#include "api/resources/routes.h"
#include "engine/runtime/ticker.h"

namespace api {

// It has a thread of its own. Destruction waits for the step that is under way.
class DeletionJob {
 public:
  explicit DeletionJob(ResourceApi api);
  ~DeletionJob() { is_stopping_ = true; }
  DeletionJob(const DeletionJob&) = delete;
  DeletionJob& operator=(const DeletionJob&) = delete;

 private:
  absl::Status Tick();
  absl::Status TakeStep(const std::string& id, const Kinds& kinds) const;

  const ResourceApi api_;
  engine::Deadline read_clock_at_ = engine::Deadline::After({});
  std::atomic<bool> is_stopping_ = false;
  engine::Ticker ticker_;
};

}  // namespace api
