#include "api/common/workers.h"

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
    queue->limit = static_cast<std::size_t>(most);
    queue->AddThreads(queue->limit);
  }
}

void Workers::Queue::AddThreads(std::size_t count) {
  for (std::size_t i = 0; i < count; ++i) {
    vacant.push_back(threads.size());
    threads.emplace_back();
  }
}

void Workers::AddReserve() {
  engine::MutexLock lock(mutex_);
  for (Queue* queue : {&short_, &long_}) {
    queue->AddThreads(engine::ReserveOf(queue->limit));
  }
}

Workers::~Workers() {
  std::vector<Task> dropped_short;
  std::vector<Task> dropped_long;
  {
    const auto all = [](const Task& /*task*/) { return true; };
    engine::MutexLock lock(mutex_);
    stopping_ = true;
    dropped_short = short_.tasks.TakeIf(all);
    dropped_long = long_.tasks.TakeIf(all);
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

bool Workers::Run(std::function<void()> task, Work work, std::string_view tenant) {
  engine::MutexLock lock(mutex_);
  Queue& queue = QueueOf(work);
  const std::size_t waiting = queue.tasks.CountOf(tenant);
  if (stopping_ || !engine::HasPlace(max_queue_, queue.tasks.size(), waiting)) {
    return false;
  }
  if (queue.tasks.size() >= queue.idle && !queue.vacant.empty() &&
      engine::HasPlace(queue.limit, queue.threads.size() - queue.vacant.size(),
                       waiting + queue.running.count(tenant))) {
    StartThread(queue);
  }
  if (queue.vacant.size() == queue.threads.size()) {
    return false;
  }
  queue.tasks.PushBack({std::string(tenant), std::move(task)});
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

std::optional<Workers::Task> Workers::Take(Queue& queue) {
  const auto may_run = [&queue](const std::string& tenant) {
    return engine::HasPlace(queue.limit, queue.running.size(), queue.running.count(tenant));
  };
  const auto idle_until = engine::Deadline::After(idle_time_);
  std::optional<Task> task;
  ++queue.idle;
  while (!(task = queue.tasks.Pop(may_run)) && !stopping_ &&
         GUARD("workers.idle-end", !idle_until.HasPassed())) {
    queue.arrived.WaitUntil(mutex_, idle_until);
  }
  --queue.idle;
  if (task && !queue.tasks.empty()) {
    queue.arrived.Signal();  // The end of the last task may have freed another tenant's, too.
  }
  return task;
}

void Workers::Loop(Queue& queue, std::size_t place) {
  std::optional<decltype(queue.running)::iterator> running;
  while (true) {
    std::function<void()> task;
    {
      engine::MutexLock lock(mutex_);
      if (running) {
        queue.running.erase(*running);
      }
      std::optional<Task> next = Take(queue);
      if (!next) {
        queue.vacant.push_back(place);
        return;
      }
      running = queue.running.insert(std::move(next->tenant));
      task = std::exchange(next->run, nullptr);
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
