// The coding tools that a policy can manage. Thread-safe; never blocks.

#pragma once

#include <string_view>
#include <vector>

#include "api/policy/document.h"

namespace api::policy {

struct Harness {
  std::string_view name;
  std::string_view protocol;  // What it speaks to the gateway by default, or empty.
  Names features;             // The settings that it can enforce.
};

// Sorted by name.
const std::vector<Harness>& Harnesses();
// Returns null for an unknown name.
const Harness* FindHarness(std::string_view name);

}  // namespace api::policy
