// BudgetWindow divides time into buckets and says how long each counts. Immutable; never blocks.

#pragma once

#include <optional>

#include "engine/backend/budgets.h"

namespace api {

class BudgetWindow {
 public:
  // Takes the policy's `window` and `period`, and returns nothing if they are invalid.
  static std::optional<BudgetWindow> Parse(std::string_view window, std::string_view period);

  // Returns the start of the bucket that holds `time`.
  engine::Timestamp BucketOf(engine::Timestamp time) const;
  // Returns the start of the next bucket.
  engine::Timestamp EndOf(engine::Timestamp start) const;
  // Returns when the bucket with this start stops counting.
  engine::Timestamp ExpiryOf(engine::Timestamp start) const;
  // Returns the earliest start that counts at `now`.
  engine::Timestamp From(engine::Timestamp now) const;
  // Returns when the counter next falls or, if it has reached `limit`, falls below that.
  engine::Timestamp ResetAt(const engine::BudgetCounter& counter, engine::Spend limit,
                            engine::Timestamp now) const;

 private:
  BudgetWindow(std::int64_t size_micros, std::int64_t period_micros)
      : size_micros_(size_micros), period_micros_(period_micros) {}

  std::int64_t size_micros_;    // Zero stands for a calendar month.
  std::int64_t period_micros_;  // It is zero for calendar windows.
};

}  // namespace api
