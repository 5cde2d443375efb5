// The flags of Halos' server that Halo has under another name, reads in another way, or lacks
// (docs/operate/import.md). Only the command line has them, as in Halos. Thread-safe; never blocks.

#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "api/main/settings.h"

namespace api {

struct HalosFlag {
  std::string_view name;
  // This is the flag that has its meaning. It is empty if Halo lacks the feature.
  std::string_view ours = {};
  // It returns the value for that flag, or an empty text for none. Null keeps the value.
  absl::StatusOr<std::string> (*convert)(const std::string&) = nullptr;

  // These two are for a feature that Halo lacks.
  std::string_view instead = {};
  std::string_view idle = {};  // This value does nothing in Halos, so it passes. So does "".

  bool is_switch() const { return idle == "false"; }
};

std::span<const HalosFlag> HalosFlags();

// Replaces Halos' flags in `flags` by Halo's, and notes in `typed_names` which of Halos' names each
// of those had. It removes the flags that Halo cannot obey, and fails with kInvalidArgument and one
// line for each of them. The error quotes no value.
absl::Status AdoptHalosFlags(Environment& flags, Environment& typed_names);

// Halos also takes `-listen` for `--listen`, and `--listen=` for an empty value. This rewrites such
// words for our parser, and leaves the values of flags alone.
std::vector<std::string> InOurSyntax(const std::vector<std::string>& words);

}  // namespace api
