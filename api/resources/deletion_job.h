// DeletionJob carries out the deletions whose delay has passed (docs/fleet/undo.md).
//
// Every replica runs it. Each step is judged again in its commit, so only one of them takes it.
// A replica deletes only after it has itself been able to take an undo for some time.

#pragma once

#include <atomic>

#include "api/resources/routes.h"
#include "api/resources/service_record.h"
#include "engine/base/ticker.h"

namespace api {

// It has two threads of its own. Destruction waits for the step that is under way.
class DeletionJob {
 public:
  // After an outage a deletion waits for the shorter of its delay and `wait_after_outage`.
  // One whose conditions take more than `max_steps` is held back, because all writers wait for it.
  DeletionJob(ResourceApi api, engine::Duration wait_after_outage, std::size_t max_steps);
  ~DeletionJob() { is_stopping_ = true; }
  DeletionJob(const DeletionJob&) = delete;
  DeletionJob& operator=(const DeletionJob&) = delete;

 private:
  void NoteService();
  bool HasServedFor(const projections::ResourceEntry& entry) const;
  absl::Status Tick();
  absl::Status TakeStep(const std::string& id, const Kinds& kinds, std::size_t max_steps);

  const ResourceApi api_;
  const std::size_t max_steps_;
  ServiceRecord service_;
  std::uint64_t failed_beats_ = 0;
  // The keys are the positions of resources' records, so a changed resource is looked at again.
  std::map<engine::Position, engine::Deadline> paused_;
  bool holds_back_ = false;  // The log has said that due deletions wait.
  engine::Deadline read_clock_at_ = engine::Deadline::After({});
  std::atomic<bool> is_stopping_ = false;
  engine::Ticker service_ticker_;  // Many steps in a row must not look like an outage.
  engine::Ticker ticker_;
};

}  // namespace api
