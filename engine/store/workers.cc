#include "engine/store/workers.h"

#include <deque>
#include <utility>
#include <vector>

#include "engine/base/mutex.h"
#include "engine/base/thread.h"

namespace engine::inline libhalo {
namespace {

// These say which worker this thread is.
thread_local const void* own_queue = nullptr;
thread_local std::size_t own_index = 0;

}  // namespace

struct Workers::Queue {
  Queue(std::string thread_name, std::size_t limit)
      : name(std::move(thread_name)), max_threads(limit) {}

  void RunUntilFinished() {
    while (absl::AnyInvocable<void()> task = Take()) {
      task();
    }
  }

  absl::AnyInvocable<void()> Take() {
    const MutexLock lock(mutex);
    ++idle;
    while (tasks.empty() && !is_finished) {
      changed.Wait(mutex);
    }
    --idle;
    if (tasks.empty()) {
      return nullptr;
    }
    absl::AnyInvocable<void()> task = std::move(tasks.front());
    tasks.pop_front();
    return task;
  }

  const std::string name;
  const std::size_t max_threads;
  Mutex mutex;
  CondVar changed;
  std::deque<absl::AnyInvocable<void()>> tasks ABSL_GUARDED_BY(mutex);
  std::vector<Thread> threads ABSL_GUARDED_BY(mutex);
  std::size_t idle ABSL_GUARDED_BY(mutex) = 0;
  bool is_finished ABSL_GUARDED_BY(mutex) = false;
};

Workers::Workers(std::string name, std::size_t max_threads)
    : queue_(std::make_shared<Queue>(std::move(name), max_threads)) {}

void Workers::Post(absl::AnyInvocable<void()> task) {
  Queue& queue = *queue_;
  const MutexLock lock(queue.mutex);
  if (queue.is_finished) {
    return;
  }
  queue.tasks.push_back(std::move(task));
  if (queue.tasks.size() > queue.idle && queue.threads.size() < queue.max_threads) {
    queue.threads.emplace_back(queue.name, [shared = queue_, index = queue.threads.size()] {
      own_queue = shared.get();
      own_index = index;
      shared->RunUntilFinished();
    });
  }
  queue.changed.Signal();
}

void Workers::Finish() {
  std::vector<Thread> threads;  // Their destructors join them.
  {
    const MutexLock lock(queue_->mutex);
    queue_->is_finished = true;
    threads.swap(queue_->threads);
  }
  queue_->changed.SignalAll();
  if (IsOwnThread() && !threads.empty()) {
    threads[own_index].Detach();
    queue_->RunUntilFinished();
  }
}

bool Workers::IsOwnThread() const {
  return own_queue == queue_.get();
}

}  // namespace engine::inline libhalo
