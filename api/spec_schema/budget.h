// WorkBudget bounds the work or memory that a schema or a spec may cause. It counts and never reads
// a clock, so all replicas reach the same verdict. Thread-compatible; never blocks.

#pragma once

#include <cstddef>
#include <limits>

namespace api {

class WorkBudget {
 public:
  WorkBudget() = default;  // Has no limit.
  explicit WorkBudget(std::size_t limit) : left_(limit) {}

  // Returns false if less than `amount` is left, and on every later call.
  bool Spend(std::size_t amount) {
    is_exceeded_ = is_exceeded_ || amount > left_;
    left_ = is_exceeded_ ? 0 : left_ - amount;
    return !is_exceeded_;
  }
  std::size_t left() const { return left_; }
  bool is_exceeded() const { return is_exceeded_; }

 private:
  std::size_t left_ = std::numeric_limits<std::size_t>::max();
  bool is_exceeded_ = false;
};

}  // namespace api
