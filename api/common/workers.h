// Workers: a few threads for work that must block, such as reading old audit entries.
//
// The I/O thread never blocks, so a handler that has to ask the store for more than a flight
// brings hands the rest of its work over here, with the responder in it. Long reads run here, too,
// and may take seconds each: they have threads of their own, which get a processor only where
// nobody else of the process wants it.
//
// A thread starts when a task finds none that is free, and ends after a while without work.
// The tenants of the waiting tasks take turns.

#pragma once

#include <cstddef>
#include <functional>
#include <set>
#include <vector>

#include "engine/base/fair_queue.h"
#include "engine/base/mutex.h"
#include "engine/base/thread.h"

namespace api {

enum class Work {
  kLong,   // Can be many, and take seconds each: long lists, old audit entries, backlogs.
  kShort,  // What writes and proven reads wait for.
};

// Thread-safe; Run never blocks.
class Workers {
 public:
  // `threads` and `long_threads` are the most that run short and long work. Each sort has
  // `max_queue` places to wait. REQUIRES: both numbers of threads are positive.
  Workers(int threads, std::size_t max_queue, int long_threads = 1,
          engine::Duration idle_time = std::chrono::seconds(30));
  // Finishes the tasks under way and drops those that wait: what they hold is destroyed, so a
  // responder in one answers 500.
  ~Workers();
  Workers(const Workers&) = delete;
  Workers& operator=(const Workers&) = delete;

  // Queues the task. False when the queue is full, the workers are stopping, or the system gives
  // them no thread; the task is dropped then. A new thread has the caller's priority, so long work
  // must not queue short work.
  bool Run(std::function<void()> task, Work work = Work::kShort, std::string_view tenant = {});

  // Adds a quarter more threads, for tenants that have few (engine::HasPlace). Call it before Run.
  void AddReserve();

 private:
  struct Task {
    std::string tenant;
    std::function<void()> run;
  };
  // The tasks of one sort.
  struct Queue {
    void AddThreads(std::size_t count);

    engine::FairQueue<Task> tasks;
    std::size_t limit = 0;                            // Any tenant may have so many threads.
    std::multiset<std::string, std::less<>> running;  // It has the tenant of each task under way.
    engine::CondVar arrived;
    std::size_t idle = 0;  // Threads that wait for a task.
    std::vector<engine::Thread> threads;
    std::vector<std::size_t> vacant;  // The places in `threads` that have none running.
  };

  Queue& QueueOf(Work work) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void StartThread(Queue& queue) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Waits for a task that may run. Returns nothing if the thread should end.
  std::optional<Task> Take(Queue& queue) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Loop(Queue& queue, std::size_t place);

  const std::size_t max_queue_;
  const engine::Duration idle_time_;
  engine::Mutex mutex_;
  Queue short_ ABSL_GUARDED_BY(mutex_);
  Queue long_ ABSL_GUARDED_BY(mutex_);
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace api
