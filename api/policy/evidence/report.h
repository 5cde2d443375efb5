// A Report is the verdict on one experiment with its evidence. Thread-safe; never blocks.

#pragma once

#include <absl/status/statusor.h>

#include "api/common/json.h"
#include "api/policy/evidence/statistics.h"
#include "engine/base/clock.h"

namespace api::evidence {

// A document of this kind has an experiment's name and holds its encoded report.
inline constexpr char kVerdictKind[] = "verdict";

inline constexpr char kContinue[] = "continue";
inline constexpr char kPromote[] = "promote";
inline constexpr char kRollback[] = "rollback";
inline constexpr char kExpired[] = "expired";

struct GuardrailReport {
  std::string metric;
  std::string source = {};  // It is empty if there are no samples.
  GuardrailResult result = {};
};

struct Report {
  std::string experiment = {};
  std::string verdict = kContinue;
  std::string reason = {};
  std::string control = {};
  std::string treatment = {};
  // These count the samples of the primary metric.
  std::int64_t n_control = 0;
  std::int64_t n_treatment = 0;
  // These two keep their defaults if the verdict was reached before the primary metric's test.
  double p_value = 1;
  double effect = 0;
  // The list ends with the first guardrail that failed.
  std::vector<GuardrailReport> guardrails = {};
  std::string source = {};  // The source of the metric that decided, or empty.
  engine::Timestamp evaluated_at = {};
  // It is for display, and is also there if the primary metric did not decide.
  std::optional<Estimate> primary = {};
  std::optional<engine::Timestamp> since = {};  // Earlier rows did not count.

  // Returns the row as compact JSON.
  std::string Encode() const;
  JsonValue ToJson() const;
  // Members other than `verdict` may be missing or null. Fails with kInvalidArgument.
  static absl::StatusOr<Report> Decode(std::string_view json);

  // Whether the verdict is a rollback that no guardrail caused.
  bool IsPrimaryWorse() const;
  // Returns the metric that caused a rollback, or "" for another verdict.
  std::string FailedMetric(const std::string& primary_metric) const;
};

}  // namespace api::evidence
