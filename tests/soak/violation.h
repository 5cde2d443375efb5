// How a soak fails. Any other exception means that the soak itself could not go on.

#pragma once

#include <chrono>
#include <functional>
#include <stdexcept>
#include <string>

#include "tests/support/poll.h"

namespace soak {

// Halo broke a promise.
struct Violation : std::runtime_error {
  using std::runtime_error::runtime_error;
};

// Whatever must happen gets this long, so that a starved machine raises no alarm.
inline constexpr std::chrono::minutes kPatience(2);

// Blocks until `condition` holds, or throws an `Error` that names what was awaited.
template <class Error = std::runtime_error>
void Await(const std::string& what, const std::function<bool()>& condition) {
  if (!support::WaitFor(condition, engine::Deadline::After(kPatience),
                        std::chrono::milliseconds(100))) {
    throw Error("waited two minutes in vain until " + what);
  }
}

}  // namespace soak
