// FleetParts measures a fleet at its full size, and prints rows of results. The parts share their
// stores, so call them in this order. Every function blocks, and ends the program on an error.

#pragma once

#include "bench/fleet/store.h"

namespace bench {

struct FleetSizes {
  std::size_t clusters = 10'000;
  std::size_t audit_entries = 5'000'000;
  friend bool operator==(const FleetSizes&, const FleetSizes&) = default;
};

class FleetParts {
 public:
  FleetParts(FleetSizes sizes, std::string payload) : sizes_(sizes), payload_(std::move(payload)) {}

  void MeasureMemory() { DayZero(); }
  void MeasureStart();
  void MeasureFailover();
  void MeasureAudit();
  void MeasureScale();
  void MeasureDevices() const;

 private:
  // Each fills its store at the first call, and prints what that shows.
  FleetStore& DayZero();
  FleetStore& DayOne();

  const FleetSizes sizes_;
  const std::string payload_;
  std::unique_ptr<FleetStore> day_zero_;
  std::unique_ptr<FleetStore> day_one_;
  double empty_server_bytes_ = 0;  // DayZero sets it.
};

}  // namespace bench
