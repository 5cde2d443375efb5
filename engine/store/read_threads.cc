#include "engine/store/read_threads.h"

#include <utility>

namespace engine::inline libhalo {
namespace {

// The thread that stands by takes over if fewer tasks have begun in this time.
constexpr Duration kStandbyInterval = std::chrono::milliseconds(1);
constexpr std::uint64_t kQuickTasksOfInterval = 16;

}  // namespace

void ReadThreads::Post(absl::AnyInvocable<void()> task) {
  const MutexLock lock(mutex_);
  if (is_finished_) {
    return;
  }
  tasks_.push_back(std::move(task));
  if (has_standby_ && !is_served_) {
    needs_thread_.Signal();
  }
  CallStandby();
}

void ReadThreads::CallStandby() {
  if (tasks_.empty() || std::exchange(has_standby_, true)) {
    return;
  }
  threads_.Post([this] {
    if (const std::optional<std::uint64_t> turn = StandBy()) {
      while (absl::AnyInvocable<void()> task = Take(*turn)) {
        task();
      }
    }
  });
}

std::optional<std::uint64_t> ReadThreads::StandBy() {
  const MutexLock lock(mutex_);
  for (bool is_quick = true; is_quick && is_served_ && !tasks_.empty();) {
    const std::uint64_t taken_before = taken_;
    needs_thread_.WaitUntil(mutex_, Deadline::After(kStandbyInterval));
    is_quick = taken_ - taken_before >= kQuickTasksOfInterval;
  }
  has_standby_ = false;
  if (tasks_.empty()) {
    return std::nullopt;
  }
  is_served_ = true;
  return ++newest_turn_;
}

absl::AnyInvocable<void()> ReadThreads::Take(std::uint64_t turn) {
  const MutexLock lock(mutex_);
  if (tasks_.empty()) {
    is_served_ = is_served_ && turn != newest_turn_;
    return nullptr;
  }
  absl::AnyInvocable<void()> task = std::move(tasks_.front());
  tasks_.pop_front();
  ++taken_;
  CallStandby();
  return task;
}

void ReadThreads::Finish() {
  {
    const MutexLock lock(mutex_);
    is_finished_ = true;
  }
  threads_.Finish();
}

}  // namespace engine::inline libhalo
