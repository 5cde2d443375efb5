// Tracker: follows the pointers of rings and channels, and keeps the last good one of each.
//
// A signature does not show that a pointer is current, since a registry can serve an old one again.
// The tracker therefore compares each pointer with the newest that any replica has accepted.

#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "api/control/releases/artifacts.h"
#include "api/control/shared/portal.h"
#include "engine/backend/key_value.h"

namespace api::releases {

// One thread.
class Tracker {
 public:
  // `shared` must outlive the tracker. REQUIRES: the portal has a registry.
  Tracker(const Portal& portal, engine::KeyValue& shared);

  // Reads the ring and its channels. Blocks within `limit`. Failures are part of the result.
  RingState Refresh(const std::string& org, const std::string& ring, const FetchLimit& limit);

 private:
  struct Tracked {
    PointerState state;
    bool was_read = false;
    std::string logged_error;
    // A release never changes, so it is downloaded once.
    std::string channels_digest;
    std::vector<std::string> channels;
  };

  Tracked& RefreshPointer(const std::string& org, const std::string& name, const FetchLimit& limit);
  absl::Status Advance(const std::string& org, PointerState& state, const FetchLimit& limit);
  // Returns what the replicas have stored, if the store answers and the signature holds.
  std::optional<Pointer> LoadShared(const std::string& row, const std::string& name,
                                    const FetchLimit& limit);
  static void LogNewError(Tracked& tracked);

  const std::string registry_name_;
  const absl::StatusOr<VerifyingKey> key_;
  Registry registry_;
  engine::KeyValue& shared_;
  // After one failure, the rest of a refresh does without the store.
  bool store_answers_ = true;
  std::map<std::pair<std::string, std::string>, Tracked> tracked_;  // By org and name.
};

}  // namespace api::releases
