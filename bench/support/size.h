// Reads the size of a benchmark from the environment.

#pragma once

#include <cstdlib>

#include <absl/strings/numbers.h>

#include "engine/base/check.h"

namespace bench {

// Removes the variable, because the servers would refuse it. Aborts unless it is a positive number.
inline int TakeSize(const char* variable, int otherwise) {
  int size = otherwise;
  if (const char* const text = std::getenv(variable)) {
    ENGINE_CHECK(absl::SimpleAtoi(text, &size) && size > 0);
  }
  unsetenv(variable);
  return size;
}

}  // namespace bench
