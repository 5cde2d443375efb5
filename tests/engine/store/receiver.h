// The receiver of a job's events, which are numbers.

#pragma once

#include <set>

#include "tests/engine/store/fixture.h"

namespace engine::inline libhalo {

// Thread-safe.
class Receiver {
 public:
  void Refuse(std::set<int> numbers) {
    const MutexLock lock(mutex_);
    refused_ = std::move(numbers);
  }

  absl::Status Check(const Record& event) {
    const MutexLock lock(mutex_);
    ++tries_[NumberIn(event)];
    return refused_.contains(NumberIn(event)) ? absl::NotFoundError("refused") : absl::OkStatus();
  }

  absl::Status Receive(const Record& event) {
    RETURN_IF_ERROR(Check(event));
    const MutexLock lock(mutex_);
    received_[event.key].push_back(NumberIn(event));
    return absl::OkStatus();
  }

  int TriesOf(int number) {
    const MutexLock lock(mutex_);
    return tries_[number];
  }

  using ByKey = std::map<std::string, std::vector<int>>;
  ByKey received() {
    const MutexLock lock(mutex_);
    return received_;
  }

 private:
  Mutex mutex_;
  std::set<int> refused_;
  std::map<int, int> tries_;
  ByKey received_;
};

}  // namespace engine::inline libhalo
