// The limits of a policy directory. docs/policy.md lists them for users.

#pragma once

#include <cstddef>

namespace api::policy {

inline constexpr std::size_t kMebibyte = std::size_t{1} << 20;

inline constexpr std::size_t kMaxFileBytes = 8 * kMebibyte;
inline constexpr std::size_t kMaxDirectoryEntries = 100'000;
// These two count all files together, with aliases expanded.
inline constexpr std::size_t kMaxPolicyBytes = 32 * kMebibyte;
inline constexpr std::size_t kMaxPolicyValues = 1'000'000;
// Of YAML collections, and of directories.
inline constexpr std::size_t kMaxNesting = 48;
// Of `extends`, and of a unit's `parent`.
inline constexpr std::size_t kMaxChainLength = 64;
// Of all merged profiles as JSON, and again of all profiles with overlays.
inline constexpr std::size_t kMaxMergedBytes = 32 * kMebibyte;
inline constexpr std::size_t kMaxListedIssues = 1000;
inline constexpr std::size_t kMaxListedErrors = 20;

}  // namespace api::policy
