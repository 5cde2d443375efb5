// A replica's name in the table of heartbeats starts with its version, so that every other replica
// and `halo doctor` can see it. Thread-safe; never blocks.

#pragma once

#include <map>
#include <string>
#include <vector>

#include "api/common/version.h"
#include "engine/base/random.h"

namespace api {

inline std::string OwnVersion() {
  return std::string(kVersion).append("-").append(kCommit.substr(0, 7));
}

inline std::string NewReplicaName() {
  return OwnVersion() + "_" +
         engine::NewUuidV7(engine::SystemClock().Now(), engine::SystemRandom());
}

// Releases that put no version into their names count as `unknown`.
inline std::string VersionInReplicaName(const std::string& name) {
  const std::size_t end = name.find('_');
  return end == std::string::npos ? "unknown" : name.substr(0, end);
}

inline std::map<std::string, int> CountByVersion(const std::vector<std::string>& replicas) {
  std::map<std::string, int> counts;
  for (const std::string& name : replicas) {
    ++counts[VersionInReplicaName(name)];
  }
  return counts;
}

}  // namespace api
