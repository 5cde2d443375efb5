// EventLoop stands in for the server's, so that a coalescer sends the queries that it does there.

#pragma once

#include <deque>
#include <functional>
#include <utility>

#include <poll.h>

#include "engine/base/check.h"
#include "engine/base/mutex.h"
#include "engine/read/coalescer.h"

namespace bench {

class EventLoop {
 public:
  engine::FlightLoop Hooks() {
    const auto when_readable = [this](int descriptor, const std::function<void()>& task) {
      Post([descriptor, task] {
        pollfd socket{descriptor, POLLIN, 0};
        ENGINE_CHECK(poll(&socket, 1, 30'000) != 0);
        task();
      });
      return true;
    };
    return {std::bind_front(&EventLoop::Post, this), when_readable};
  }

  std::function<void()> NextTask() {
    engine::MutexLock lock(mutex_);
    while (tasks_.empty()) {
      posted_.Wait(mutex_);
    }
    auto task = std::move(tasks_.front());
    tasks_.pop_front();
    return task;
  }

 private:
  void Post(std::function<void()> task) {
    engine::MutexLock lock(mutex_);
    tasks_.push_back(std::move(task));
    posted_.Signal();
  }

  engine::Mutex mutex_;
  engine::CondVar posted_;
  std::deque<std::function<void()>> tasks_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace bench
