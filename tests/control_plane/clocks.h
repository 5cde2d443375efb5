// Lets time pass between two starts of a server.

#pragma once

#include <absl/strings/str_format.h>

#include "tests/control_plane/plane.h"

namespace plane {

// Works as ClockOffBy, but an operator confirms that time, so removal by age does not pause.
inline std::vector<std::string> ConfirmedClock(std::chrono::seconds offset) {
  std::vector<std::string> env = ClockOffBy(absl::StrFormat("%+d", offset.count()));
  const engine::Timestamp time{engine::SystemClock().Now().micros + offset.count() * 1'000'000};
  env.push_back("HALO_CONFIRM_TIME=" + engine::FormatTimestamp(time));
  return env;
}

}  // namespace plane
