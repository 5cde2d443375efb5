// A Source supplies the measurements of experiments. clickhouse.h has the real one.

#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "engine/base/deadline.h"

namespace api::evidence {

// These name who measured a sample. Only the gateway's evidence may kill an experiment.
inline constexpr char kGateway[] = "gateway";
inline constexpr char kCli[] = "cli";
inline constexpr char kEval[] = "eval";

// A call fails once the deadline passes, and within 50 ms once `is_wanted` returns false.
struct CallLimits {
  engine::Deadline deadline = engine::Deadline::Infinite();
  std::function<bool()> is_wanted = [] { return true; };
  std::optional<engine::Timestamp> since = {};  // Earlier rows do not count.
};

struct Window {
  std::optional<engine::Timestamp> start = {};  // It is empty if there is no data.
  double spend_usd = 0;
  bool has_cumulative_points = false;  // The views have refused them.
};

// Maps each variant that has samples to one finite value for each of its units.
using VariantSamples = std::map<std::string, std::vector<double>>;

// One thread. Calls block.
class Source {
 public:
  virtual ~Source() = default;

  virtual absl::StatusOr<Window> ReadWindow(const std::string& experiment,
                                            const CallLimits& limits) = 0;
  // `source` is one of SourcesOf(metric) in queries.h.
  virtual absl::StatusOr<VariantSamples> ReadSamples(const std::string& experiment,
                                                     const std::string& metric,
                                                     const std::string& source,
                                                     const CallLimits& limits) = 0;
};

}  // namespace api::evidence
