#include "api/dispatch/workers.h"

#include <exception>
#include <memory>
#include <system_error>
#include <utility>

#include "engine/base/guard.h"
#include "engine/base/logging.h"

namespace api {

Workers::Workers(int threads, std::size_t max_queue, int long_threads, engine::Duration idle_time)
    : max_queue_(max_queue), idle_time_(idle_time) {
  for (const auto& [queue, most] : {std::pair(&short_, threads), {&long_, long_threads}}) {
    for (int i = 0; i < most; ++i) {
      queue->vacant.push_back(queue->threads.size());
      queue->threads.emplace_back();
    }
  }
}

Workers::~Workers() {
  std::deque<std::function<void()>> dropped_short;
  std::deque<std::function<void()>> dropped_long;
  {
    engine::MutexLock lock(mutex_);
    stopping_ = true;
    dropped_short.swap(short_.tasks);
    dropped_long.swap(long_.tasks);
    short_.arrived.SignalAll();
    long_.arrived.SignalAll();
  }
  dropped_short.clear();
  dropped_long.clear();
  short_.threads.clear();
  long_.threads.clear();
}

Workers::Queue& Workers::QueueOf(Work work) {
  return GUARD("workers.apart", work == Work::kLong) ? long_ : short_;
}

bool Workers::Run(std::function<void()> task, Work work) {
  engine::MutexLock lock(mutex_);
  Queue& queue = QueueOf(work);
  if (stopping_ || queue.tasks.size() >= max_queue_) {
    return false;
  }
  if (queue.tasks.size() >= queue.idle && !queue.vacant.empty()) {
    StartThread(queue);
  }
  if (queue.vacant.size() == queue.threads.size()) {
    return false;
  }
  queue.tasks.push_back(std::move(task));
  queue.arrived.Signal();
  return true;
}

void Workers::StartThread(Queue& queue) {
  const std::size_t place = queue.vacant.back();
  const bool is_long = &queue == &long_;
  // The new thread joins the one that had its place, because the caller may not block.
  const auto previous = std::make_shared<engine::Thread>(std::move(queue.threads[place]));
  try {
    queue.threads[place] = engine::Thread(is_long ? "long-worker" : "worker",
                                          [this, &queue, place, is_long, previous] {
                                            previous->Join();
                                            if (is_long) {
                                              engine::GiveWay();
                                            }
                                            Loop(queue, place);
                                          });
    queue.vacant.pop_back();
  } catch (const std::system_error& e) {
    engine::Log(engine::Severity::kError, "a worker could not be started", {{"what", e.what()}});
  }
}

void Workers::Loop(Queue& queue, std::size_t place) {
  while (true) {
    std::function<void()> task;
    {
      engine::MutexLock lock(mutex_);
      const auto idle_until = engine::Deadline::After(idle_time_);
      ++queue.idle;
      while (queue.tasks.empty() && !stopping_ &&
             GUARD("workers.idle-end", !idle_until.HasPassed())) {
        queue.arrived.WaitUntil(mutex_, idle_until);
      }
      --queue.idle;
      if (queue.tasks.empty()) {
        queue.vacant.push_back(place);
        return;
      }
      task = std::move(queue.tasks.front());
      queue.tasks.pop_front();
    }
    try {
      std::exchange(task, nullptr)();
    } catch (const std::exception& e) {
      // What it held is gone with it, so whoever waits for an answer got one.
      engine::Log(engine::Severity::kError, "task threw on a worker", {{"what", e.what()}});
    }
  }
}

}  // namespace api
