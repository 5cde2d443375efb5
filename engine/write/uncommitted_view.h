// UncommittedView adds a batch's rows to a view, for the later rounds of that batch alone.

#pragma once

#include <span>

#include "engine/state/view.h"

namespace engine::inline libhalo {

// One thread; never blocks.
class UncommittedView {
 public:
  explicit UncommittedView(View committed)
      : view_(std::move(committed)), forks_(view_.streams.size()) {}

  // Folds those of the batch's rows that the last call did not have. Returns false if a stream
  // cannot take them; discard the object then.
  bool Advance(std::span<const Record> rows);
  const View& view() const { return view_; }

 private:
  View view_;
  std::vector<std::unique_ptr<Projection>> forks_;  // In the order of the view's streams.
  std::size_t folded_ = 0;
};

}  // namespace engine::inline libhalo
