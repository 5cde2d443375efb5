// What the tests of this folder share.

#pragma once

#include "tests/control_plane/plane.h"
#include "tests/support/exposition.h"

namespace plane {

inline std::string Document(const std::string& kind, const std::string& name,
                            const std::string& fields = "") {
  return "---\napiVersion: halos.dev/v1\nkind: " + kind + "\nname: " + name + "\n" + fields + "\n";
}

// Returns -1 unless exactly one series has these labels.
inline double Metric(const Replica& replica, const std::string& name,
                     const support::MetricLabels& labels = {}) {
  return Must(support::Exposition::Parse(replica.Get("/metrics").body))
      .Value(name, labels)
      .value_or(-1);
}

inline support::Finished RunToEnd(const support::ProcessOptions& options) {
  return Must(support::RunProcess(options, engine::Deadline::After(std::chrono::seconds(30))));
}

}  // namespace plane
