// ReadRunner answers the reads that the Dispatcher has admitted. It finds a view that is as fresh
// as the route and the client demand, and has the route show it. No thread waits for the view.

#pragma once

#include <atomic>
#include <cstdint>
#include <memory>

#include "api/dispatch/job_context.h"

namespace api {

struct ReadJob;

// Thread-safe; never blocks. Every failure becomes the request's response.
//
// A read usually takes the steps Start, Park, OnCaughtUp, Answer and Respond. A step runs on the
// thread of the step before it, unless its comment names another. After a wait for the kinds or for
// the audit (job_steps.h), the read goes on on the I/O thread.
class ReadRunner {
 public:
  using JobPtr = std::shared_ptr<ReadJob>;

  // `context` must outlive the runner, and the runner every read.
  explicit ReadRunner(const JobContext& context) : context_(context) {}

  // Answers as the request's `freshness`, `as_of` and `X-Halo-At-Least` demand.
  void Start(const JobPtr& job);
  // Answers a ProvenRead whose query and headers are meant for another server, and ignores those.
  void StartForeign(const JobPtr& job);

  // Reads that were refused because their catch-up was not proven.
  std::uint64_t unproven() const { return unproven_.load(std::memory_order_relaxed); }
  // Reads that were answered from a stale view.
  std::uint64_t stale_answers() const { return stale_.load(std::memory_order_relaxed); }

 private:
  // Waits for the lane's next catch-up, unless the gate's view or a cached one will do. A read that
  // waits for its cursor comes here again, on the I/O thread.
  void Park(const JobPtr& job);
  // Takes the view, falls back to a stale one, or fails. After a catch-up it runs on the thread
  // that has finished that, which is the I/O thread or the coalescer's.
  void OnCaughtUp(const JobPtr& job, const absl::StatusOr<engine::ViewPtr>& view);
  // Compares the view with `X-Halo-At-Least`, if the request has that header.
  void CheckCursor(const JobPtr& job);
  // Asks the store about a cursor that the view has passed. It blocks, and runs on a worker.
  void CheckCursorInStore(const JobPtr& job);
  // Builds the view for `as_of` in the place of Park. It blocks, and runs on a worker.
  void ReadAsOf(const JobPtr& job);
  // Has the route show the view, or parks again if the read needs another view first.
  void Answer(const JobPtr& job);
  // Adds the headers and sends the response. It runs on a worker if the route has left work to do.
  void Respond(const JobPtr& job);

  const JobContext& context_;
  std::atomic<std::uint64_t> stale_{0};
  std::atomic<std::uint64_t> unproven_{0};
};

}  // namespace api
