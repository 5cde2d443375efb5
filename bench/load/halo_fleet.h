// HaloFleet makes a fleet's calls to Halo, and remembers the writes that were acknowledged.
// One thread. It ends the program on an unexpected response.

#pragma once

#include <absl/status/status.h>

#include "bench/load/bodies.h"
#include "bench/load/http_load.h"

namespace bench {

class HaloFleet {
 public:
  // Creates clusters through the first server, and lets each adapter report once on each.
  void Fill(LoadTarget target, std::size_t clusters);
  // The fleet must outlive the source. REQUIRES for all but creates: it was filled.
  CallSource Calls(FleetWork work);

  // Reads the journal's rows with SQL. Fails with kDataLoss unless each acknowledged create has a
  // row, and each acknowledged report has one of its own with its time and `data`. Blocks.
  absl::Status CheckStored(const std::string& database_url) const;

  std::size_t clusters() const { return ids_.size(); }
  // These got 204, because a later report was stored already. They count towards no rate.
  std::size_t dropped_reports() const { return dropped_reports_; }

 private:
  LoadCall Create();
  LoadCall Report(FleetWork work, std::size_t server);
  std::string ReadPath(FleetWork work);

  FleetBodies bodies_;
  std::size_t creates_ = 0;
  std::size_t reads_ = 0;
  std::size_t dropped_reports_ = 0;
  std::vector<std::string> ids_;
  std::vector<std::string> reports_;
};

}  // namespace bench
