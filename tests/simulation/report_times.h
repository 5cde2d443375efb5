// The times of reports and conditions in one history. It takes only what is new in each renewal,
// whereas a replica may have read nothing but the last one.

#pragma once

#include <map>
#include <vector>

#include "engine/state/view.h"

namespace simulation {

class ReportTimes {
 public:
  // Returns false if the row renews a record that this history lacks or has replaced.
  bool Take(const engine::Record& row);
  bool AreShownBy(const engine::View& view) const;

 private:
  // By the positions of the live reports and conditions.
  std::map<engine::Position, std::vector<std::int64_t>> times_;
};

}  // namespace simulation
