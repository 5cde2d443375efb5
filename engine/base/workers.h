// Workers runs tasks that may block, in their order, on threads that start when they are needed.

#pragma once

#include <memory>
#include <string>

#include <absl/functional/any_invocable.h>
#include <absl/functional/function_ref.h>

namespace engine::inline libhalo {

// Thread-safe.
class Workers {
 public:
  Workers(std::string name, std::size_t max_threads);
  ~Workers() { Finish(); }
  Workers(const Workers&) = delete;
  Workers& operator=(const Workers&) = delete;

  // Never blocks. It drops the task if Finish has ended the threads.
  void Post(absl::AnyInvocable<void()> task);
  // Runs a task on this thread, and makes Finish wait for it. After Finish it drops the task.
  void RunHere(absl::FunctionRef<void()> task);
  // Waits for the next task, and runs it. REQUIRES: IsOwnThread, and Finish has not been called.
  void RunNext();

  // Returns when all tasks have run, except the one that calls it. That includes the tasks that
  // they post. A chain of such tasks may be endless, so it is cut off half a second after the tasks
  // that were waiting.
  void Finish();

  bool IsOwnThread() const;

 private:
  struct Queue;

  const std::shared_ptr<Queue> queue_;  // A thread that destroys this object still needs it.
};

}  // namespace engine::inline libhalo
