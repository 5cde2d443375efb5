// Reads signed pointers and releases (docs/control-plane/devices.md). A call that takes a Registry
// blocks within its limit. Content that is malformed or not signed by `key` fails with kDataLoss.

#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "api/control/releases/registry.h"
#include "api/identity/ed25519.h"

namespace api::releases {

// Signatures in base64, by the algorithm that the artifact names for each.
using ArtifactSignatures = std::multimap<std::string, std::string>;

// A pointer that has not been verified yet.
struct SignedPointer {
  ArtifactSignatures signatures;
  std::string blob;
};

// The result is empty if nothing is published for the ring or channel `name`.
absl::StatusOr<std::optional<SignedPointer>> FetchPointer(Registry& registry,
                                                          const std::string& name,
                                                          const FetchLimit& limit);

// Also fails if the pointer was signed for another ring than `name`.
absl::StatusOr<Pointer> VerifyPointer(const SignedPointer& signed_pointer, const VerifyingKey& key,
                                      const std::string& name);

// Downloads and verifies the release that `pointer` names, and returns its channels.
absl::StatusOr<std::vector<std::string>> FetchChannels(Registry& registry, const VerifyingKey& key,
                                                       const Pointer& pointer,
                                                       const FetchLimit& limit);

}  // namespace api::releases
