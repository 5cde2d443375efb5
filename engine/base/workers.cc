#include "engine/base/workers.h"

#include <deque>
#include <utility>
#include <vector>

#include <absl/cleanup/cleanup.h>

#include "engine/base/mutex.h"
#include "engine/base/thread.h"

namespace engine::inline libhalo {
namespace {

constexpr Duration kChainGrace = std::chrono::milliseconds(500);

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
      --takers;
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
  CondVar guest_left;
  std::deque<absl::AnyInvocable<void()>> tasks ABSL_GUARDED_BY(mutex);
  std::vector<Thread> threads ABSL_GUARDED_BY(mutex);
  std::size_t idle ABSL_GUARDED_BY(mutex) = 0;
  std::size_t takers ABSL_GUARDED_BY(mutex) = 0;  // The calls of RunUntilFinished that will go on.
  std::size_t guests ABSL_GUARDED_BY(mutex) = 0;  // The threads in RunHere.
  bool is_finished ABSL_GUARDED_BY(mutex) = false;
  Deadline chains_end ABSL_GUARDED_BY(mutex) = Deadline::Infinite();
};

Workers::Workers(std::string name, std::size_t max_threads)
    : queue_(std::make_shared<Queue>(std::move(name), max_threads)) {}

void Workers::Post(absl::AnyInvocable<void()> task) {
  Queue& queue = *queue_;
  const MutexLock lock(queue.mutex);
  if (queue.is_finished && (queue.takers == 0 || queue.chains_end.HasPassed())) {
    return;
  }
  queue.tasks.push_back(std::move(task));
  if (!queue.is_finished && queue.tasks.size() > queue.idle &&
      queue.threads.size() < queue.max_threads) {
    ++queue.takers;
    queue.threads.emplace_back(queue.name, [shared = queue_, index = queue.threads.size()] {
      own_queue = shared.get();
      own_index = index;
      shared->RunUntilFinished();
    });
  }
  queue.changed.Signal();
}

void Workers::RunHere(absl::FunctionRef<void()> task) {
  const std::shared_ptr<Queue> queue = queue_;
  {
    const MutexLock lock(queue->mutex);
    if (queue->is_finished) {
      return;
    }
    ++queue->guests;
  }
  const absl::Cleanup leave = [&queue] {
    const MutexLock lock(queue->mutex);
    --queue->guests;
    queue->guest_left.SignalAll();
  };
  task();
}

void Workers::RunNext() {
  queue_->Take()();
}

void Workers::Finish() {
  Queue& queue = *queue_;
  std::vector<Thread> threads;  // Their destructors join them.
  {
    const MutexLock lock(queue.mutex);
    queue.is_finished = true;
    while (queue.guests > 0) {
      queue.guest_left.Wait(queue.mutex);
    }
    threads.swap(queue.threads);
    if (threads.empty()) {
      return;
    }
    queue.tasks.emplace_back([&queue] {
      const MutexLock drained(queue.mutex);
      queue.chains_end = Deadline::After(kChainGrace);
    });
    queue.takers += IsOwnThread() ? 1 : 0;
  }
  queue.changed.SignalAll();
  if (IsOwnThread()) {
    threads[own_index].Detach();
    queue.RunUntilFinished();
  }
}

bool Workers::IsOwnThread() const {
  return own_queue == queue_.get();
}

}  // namespace engine::inline libhalo
