#include "api/cli/core/progress.h"

#include <iostream>

#include "api/cli/core/style.h"

namespace api::cli {

Progress::Progress(std::string label, std::uint64_t total)
    : label_(std::move(label)), total_(total), is_wanted_(IsStyledStream(std::cerr)) {}

void Progress::Show(std::uint64_t done) {
  if (is_wanted_ && (!is_shown_ || redraw_at_.HasPassed())) {
    Draw(" " + std::to_string(done) + (total_ == 0 ? "" : " of " + std::to_string(total_)));
  }
}

void Progress::ShowLabel() {
  if (is_wanted_) {
    Draw(" ...");
  }
}

void Progress::Draw(const std::string& count) {
  std::cerr << "\r\x1b[K" + label_ + count << std::flush;
  is_shown_ = true;
  redraw_at_ = engine::Deadline::After(std::chrono::milliseconds(100));
}

void Progress::Clear() {
  if (is_shown_) {
    std::cerr << "\r\x1b[K" << std::flush;
    is_shown_ = false;
  }
}

}  // namespace api::cli
