// Progress shows how far long work has come, on one line of standard error. It prints nothing
// unless that is a terminal that gets colour (style.h). One thread.

#pragma once

#include <cstdint>
#include <string>

#include "engine/base/deadline.h"

namespace api::cli {

class Progress {
 public:
  // A `total` of zero is unknown.
  Progress(std::string label, std::uint64_t total);
  ~Progress() { Clear(); }

  // Redraws the line, at most ten times a second.
  void Show(std::uint64_t done);
  // Shows only the label, for work that cannot be counted.
  void ShowLabel();
  // Removes the line until the next Show. Call it before other output.
  void Clear();

 private:
  void Draw(const std::string& count);

  const std::string label_;
  const std::uint64_t total_;
  const bool is_wanted_;
  bool is_shown_ = false;
  engine::Deadline redraw_at_ = engine::Deadline::After({});
};

}  // namespace api::cli
