// The cases of the part `processes` of `./dev bench library`, and the flags that choose among them.
// bench/README.md gives the method.

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <absl/status/status.h>

#include "bench/library/processes/service.h"

namespace bench {

struct ServiceLoad {
  enum class Shows : std::uint8_t { kRate, kP99, kDelivery };

  std::string name;
  std::string work;  // The table has this text.
  Shows shows = Shows::kRate;
  int writes_per_second = 0;
};

struct Bounds {
  std::optional<double> must = {};
  std::optional<double> aim = {};
};

struct ServiceCase {
  ServiceSetup setup;
  Bounds of_message_db = {};
  Bounds of_eight = {};  // If it has a must, the case is also compared with Halo's own 8x1.
};

// An empty list or value chooses everything. With shapes, the other fields describe new cases
// instead, and their defaults are the load `own`, 1 ms and no stall.
struct CaseChoice {
  std::vector<std::string> loads;
  std::vector<Shape> shapes;
  std::vector<Stall> stalls;
  std::optional<int> delay_ms;
  std::optional<bool> has_standby;
  std::optional<bool> subscribes;  // If it is empty, only the loads that time a subscriber do.
  std::string other_worker;        // It may be empty.
};

// Applies one of the part's flags. Fails with kInvalidArgument.
absl::Status ApplyCaseFlag(const std::string& flag, const std::string& value, CaseChoice& choice);

std::vector<ServiceCase> ChosenCases(const CaseChoice& choice);
const ServiceLoad& LoadOf(const ServiceCase& one);

}  // namespace bench
