// The formats of strings that Kubernetes validates beyond those of formats.h.
// Thread-safe; never blocks.

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace api {

struct KubernetesFormat {
  std::string_view name;
  bool (*accepts)(const std::string& text) = nullptr;  // Null if Halo cannot check the format.
};

// Returns null for a name that Kubernetes ignores.
const KubernetesFormat* FindKubernetesFormat(std::string_view name);

// Reads the format `duration`, such as `1.5h` or `2 days`.
std::optional<std::int64_t> DurationNanoseconds(const std::string& text);

}  // namespace api
