// WriteRunner carries the writes that the Dispatcher has admitted to the committer. It has the
// route prepare a mutation with the newest kinds, and prepare it again if the state changes
// meanwhile. The mutation's command then answers the client (mutation.h). No thread waits for the
// commit.

#pragma once

#include <memory>

#include "api/dispatch/job_context.h"

namespace api {

class PendingWrites;
struct WriteJob;

// Thread-safe; only Stop blocks. Every failure becomes the request's response.
//
// A write usually takes the steps Start, Prepare and Submit. A step runs on the thread of the step
// before it, unless its comment names another. After a wait for the kinds or for the audit
// (job_steps.h), the write goes on on the I/O thread.
class WriteRunner {
 public:
  using JobPtr = std::shared_ptr<WriteJob>;

  // `context` must outlive the runner, and the runner every write.
  explicit WriteRunner(const JobContext& context);

  // Begins the write, or refuses it unparsed if the committer's queue has no place for it.
  void Start(const JobPtr& job);

  // Refuses the mutations that wait for the committer, and all later ones. It blocks until the
  // committer has let go of them.
  void Stop();

 private:
  // Chooses the thread for Submit.
  void Prepare(const JobPtr& job);
  // Has the route prepare its mutation, and queues that. It runs on a worker if the body is large,
  // if the route names a pool, or if the route reads history.
  void Submit(const JobPtr& job);
  // Prepares the write again after a catch-up, on the thread that has finished that, which is the
  // I/O thread or the coalescer's. A write comes here from Submit if the kinds have refused it, and
  // on the I/O thread if the committer has handed it back.
  void CatchUpAndPrepare(const JobPtr& job);

  const JobContext& context_;
  const std::shared_ptr<PendingWrites> pending_;
};

}  // namespace api
