// The values that describe a ring's release (docs/control-plane/devices.md).

#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/deadline.h"

namespace api::releases {

// A fetch ends at the deadline, or within about a second after `stop` is set.
struct FetchLimit {
  engine::Deadline deadline;
  const std::atomic<bool>& stop;
};

// Names content in a registry.
struct Descriptor {
  std::string digest;  // `sha256:HEX`
  std::uint64_t size = 0;
};

// A verified statement of the release that a ring or channel should run.
struct Pointer {
  std::string org;
  std::string ring;
  std::string digest;   // Devices report this digest of the release's tar.
  Descriptor manifest;  // The OCI manifest of the release.
  std::uint64_t seq = 0;
  engine::Timestamp issued_at;
  engine::Timestamp expires_at;
  std::string signature = {};  // The one that the release key made, in base64.
};

struct PointerState {
  std::string name;                // The ring or channel.
  std::optional<Pointer> pointer;  // The last good one.
  bool is_stale = false;           // The last read failed, and this is an earlier result.
  bool is_suspicious = false;      // The registry served a foreign pointer or went backwards.
  std::string error;
};

struct RingState {
  PointerState ring;
  std::vector<PointerState> channels;

  // Returns each release that the ring's devices may run, once. The ring's own comes first.
  std::vector<std::string> Digests() const;
};

}  // namespace api::releases
