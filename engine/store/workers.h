// Workers runs tasks that may block, in their order, on threads that start when they are needed.

#pragma once

#include <memory>
#include <string>

#include <absl/functional/any_invocable.h>

namespace engine::inline libhalo {

// Thread-safe.
class Workers {
 public:
  Workers(std::string name, std::size_t max_threads);
  ~Workers() { Finish(); }
  Workers(const Workers&) = delete;
  Workers& operator=(const Workers&) = delete;

  // Never blocks. Once Finish has been called, it drops the task.
  void Post(absl::AnyInvocable<void()> task);

  // Returns when all tasks have run, except the one that calls it.
  void Finish();

  bool IsOwnThread() const;

 private:
  struct Queue;

  const std::shared_ptr<Queue> queue_;  // A thread that destroys this object still needs it.
};

}  // namespace engine::inline libhalo
