#include "api/policy/evidence/evaluate.h"

#include <algorithm>

#include <absl/strings/str_format.h>

#include "api/policy/evidence/queries.h"
#include "api/policy/messages.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace api::evidence {
namespace {

struct Measured {
  Arms arms;
  std::string source;

  bool Has(double samples) const {
    return static_cast<double>(std::min(arms.control.size(), arms.treatment.size())) >= samples;
  }
};

std::string BreachReason(const GuardrailReport& guardrail) {
  const GuardrailResult& result = guardrail.result;
  return result.is_absolute
             ? absl::StrFormat("guardrail %s regressed by %.4g from a control mean of 0",
                               guardrail.metric, result.regression)
             : absl::StrFormat("guardrail %s regressed by %.4g%%, and the limit is %.4g%%",
                               guardrail.metric, 100 * result.regression,
                               100 * result.max_regression);
}

// Returns "" if the experiment has not expired.
std::string ExpiryReason(const Expiry& expiry, std::optional<engine::Timestamp> started_at,
                         const Window& window, engine::Timestamp now) {
  // Clients date the rows, so those must not set the age of a run.
  const bool has_run = GUARD_AGAINST("evidence.run-age", started_at.has_value());
  const engine::Timestamp start = (has_run ? started_at : window.start).value_or(now);
  const double days = static_cast<double>(now.micros - start.micros) / 86'400e6;
  if (expiry.max_days > 0 && days > expiry.max_days &&
      GUARD("evidence.expiry-needs-rows", window.start.has_value())) {
    return absl::StrFormat("the %s is older than maxDays (%.0f)", has_run ? "run" : "first data",
                           expiry.max_days);
  }
  if (expiry.max_spend_usd > 0 && window.spend_usd >= expiry.max_spend_usd) {
    return absl::StrFormat("the spend of $%.2f has reached maxSpendUSD ($%.2f)", window.spend_usd,
                           expiry.max_spend_usd);
  }
  return "";
}

class Evaluation {
 public:
  Evaluation(const Plan& plan, Source& source, CallLimits limits)
      : plan_(plan), source_(source), limits_(std::move(limits)) {
    if (GUARD_AGAINST("evidence.since", plan.since)) {
      report_.since = limits_.since = plan.since;
    }
  }

  absl::StatusOr<Report> Run(engine::Timestamp now) {
    report_.evaluated_at = now;
    std::string expiry_reason;
    if (plan_.expiry) {
      ASSIGN_OR_RETURN(const Window window, source_.ReadWindow(plan_.experiment, limits_));
      expiry_reason = ExpiryReason(*plan_.expiry, plan_.started_at, window, now);
      has_cumulative_points_ = window.has_cumulative_points;
    }
    RETURN_IF_ERROR(MeasurePrimary());
    bool all_pass = true;
    for (const Goal& goal : plan_.guardrails) {
      ASSIGN_OR_RETURN(const GuardrailReport guardrail, JudgeGuardrail(goal));
      report_.guardrails.push_back(guardrail);
      if (guardrail.result.status == kFail) {
        report_.source = guardrail.source;
        return Conclude(kRollback, BreachReason(guardrail));
      }
      all_pass = all_pass && guardrail.result.status == kPass;
    }
    if (!expiry_reason.empty()) {
      return Conclude(kExpired, expiry_reason);
    }
    const double needed = std::max(plan_.min_samples, 2.0);
    if (!GUARD("evidence.min-samples", primary_.Has(needed))) {
      return Conclude(
          kContinue, absl::StrFormat("each arm needs %.0f samples, and they have %d and %d", needed,
                                     report_.n_control, report_.n_treatment));
    }
    return JudgePrimary(all_pass);
  }

 private:
  // Sources count different units, so their samples are never mixed.
  absl::StatusOr<Measured> Read(const std::string& metric) {
    for (const std::string& source : SourcesOf(metric)) {
      ASSIGN_OR_RETURN(VariantSamples samples,
                       source_.ReadSamples(plan_.experiment, metric, source, limits_));
      if (!samples.empty()) {
        return Measured{{std::move(samples[plan_.control]), std::move(samples[plan_.treatment])},
                        source};
      }
    }
    return Measured();
  }

  absl::Status MeasurePrimary() {
    ASSIGN_OR_RETURN(primary_, Read(plan_.primary.metric));
    report_.n_control = std::ssize(primary_.arms.control);
    report_.n_treatment = std::ssize(primary_.arms.treatment);
    if (primary_.Has(2)) {
      comparison_ = (plan_.method == "fixed" ? WelchTest : SequentialTest)(primary_.arms, alpha_);
      report_.primary = comparison_.estimate;
    }
    return absl::OkStatus();
  }

  absl::StatusOr<GuardrailReport> JudgeGuardrail(const Goal& goal) {
    ASSIGN_OR_RETURN(const bool more_is_better, IsMoreBetter(goal));
    ASSIGN_OR_RETURN(const Measured measured,
                     goal.metric == plan_.primary.metric ? primary_ : Read(goal.metric));
    GuardrailResult result = GuardrailTest(measured.arms, more_is_better, goal.max_regression,
                                           alpha_ / static_cast<double>(plan_.guardrails.size()));
    const bool fails_early = result.status == kFail && plan_.min_samples_to_fail &&
                             measured.Has(*plan_.min_samples_to_fail);
    if (!GUARD("evidence.guardrail-samples", fails_early || measured.Has(plan_.min_samples))) {
      result.status = kInconclusive;
    }
    return GuardrailReport{goal.metric, measured.source, result};
  }

  absl::StatusOr<Report> JudgePrimary(bool all_pass) {
    if (!plan_.method.empty() && plan_.method != "msprt" && plan_.method != "fixed") {
      return absl::FailedPreconditionError("the stopping method must be msprt or fixed, not " +
                                           policy::Quoted(plan_.method));
    }
    ASSIGN_OR_RETURN(const bool more_is_better, IsMoreBetter(plan_.primary));
    report_.effect = comparison_.effect;
    report_.p_value = comparison_.p_value;
    report_.source = primary_.source;
    const auto finding = [this](const char* what) {
      return absl::StrFormat("the primary metric %s %s (effect %+.4g, p = %.3g)",
                             plan_.primary.metric, what, report_.effect, report_.p_value);
    };
    if (report_.p_value > alpha_ || report_.effect == 0) {
      return Conclude(kContinue, finding("shows no significant difference"));
    }
    if ((report_.effect > 0) != more_is_better) {
      return Conclude(kRollback, finding("is significantly worse"));
    }
    if (!GUARD("evidence.all-pass", all_pass)) {
      return Conclude(kContinue, finding("improved") + ", but not all guardrails have passed");
    }
    if (!GUARD("evidence.eval-promote", primary_.source != kEval)) {
      return Conclude(kContinue, finding("improved") + ", but eval evidence cannot promote");
    }
    return Conclude(kPromote, finding("improved"));
  }

  Report Conclude(const char* verdict, std::string reason) {
    report_.verdict = verdict;
    report_.reason = std::move(reason);
    if (has_cumulative_points_) {
      report_.reason += "; cumulative points were left out, so make the collector send deltas";
    }
    return report_;
  }

  const Plan& plan_;
  Source& source_;
  CallLimits limits_;
  const double alpha_ = plan_.alpha > 0 && plan_.alpha < 1 ? plan_.alpha : 0.05;
  bool has_cumulative_points_ = false;
  Measured primary_;
  Comparison comparison_;
  Report report_{
      .experiment = plan_.experiment, .control = plan_.control, .treatment = plan_.treatment};
};

}  // namespace

// A server tolerates a missing or misspelled direction, and a guess could turn the verdict around.
absl::StatusOr<bool> IsMoreBetter(const Goal& goal) {
  const std::string& word = goal.direction;
  if (!GUARD("evidence.direction", word == "increase" || word == "decrease")) {
    return absl::FailedPreconditionError("the direction of " + policy::Quoted(goal.metric) +
                                         " must be increase or decrease");
  }
  return word == "increase";
}

absl::StatusOr<Report> Evaluate(const Plan& plan, Source& source, engine::Timestamp now,
                                const CallLimits& limits) {
  return Evaluation(plan, source, limits).Run(now);
}

}  // namespace api::evidence
