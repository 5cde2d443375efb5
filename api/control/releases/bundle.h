// Reads the experiment channels from a release's tar. Thread-safe; never blocks.

#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <absl/status/statusor.h>

namespace api::releases {

// Returns `<ring>.x-<experiment>.<variant>`, or a hashed form if that is too long for a tag.
std::string ChannelName(const std::string& ring, const std::string& experiment,
                        const std::string& variant);

// Returns one channel for each variant in the tar's manifest.json, in the file's order. Fails with
// kDataLoss, or with kResourceExhausted for a file over 1 MiB or more than 256 channels.
absl::StatusOr<std::vector<std::string>> ChannelsInBundle(std::string_view tar,
                                                          const std::string& ring);

}  // namespace api::releases
