#include "api/policy/evidence/statistics.h"

#include <algorithm>
#include <cmath>
#include <limits>

#include "engine/base/guard.h"

namespace api::evidence {
namespace {

// The formulas take high powers of the samples. This type holds them for any double.
using Wide = long double;
static_assert(std::numeric_limits<Wide>::max_exponent10 > 4900);

double Narrowed(Wide number) {
  constexpr Wide kLargest = std::numeric_limits<double>::max();
  return number == 0 ? 0 : static_cast<double>(std::clamp(number, -kLargest, kLargest));
}

Wide Squared(Wide number) {
  return number * number;
}

struct Moments {
  Wide count = 0;
  Wide mean = 0;
  Wide squares = 0;  // The sum of the squared deviations.

  Wide variance_of_mean() const { return squares / (count - 1) / count; }
};

Moments MomentsOf(const std::vector<double>& samples) {
  Moments moments{static_cast<Wide>(samples.size()), samples.front()};
  Wide sum = 0;
  bool varies = false;
  for (const double sample : samples) {
    sum += sample;
    varies = varies || sample != samples.front();
  }
  // A rounded sum would give equal samples a tiny variance, and make any difference significant.
  if (!GUARD("evidence.constant-arm", varies)) {
    return moments;
  }
  moments.mean = sum / moments.count;
  for (const double sample : samples) {
    moments.squares += Squared(sample - moments.mean);
  }
  return moments;
}

struct Contrast {
  explicit Contrast(const Arms& arms)
      : control(MomentsOf(arms.control)), treatment(MomentsOf(arms.treatment)) {}

  // Returns the sample variance of both arms thrown together.
  Wide JointVariance() const {
    const Wide count = control.count + treatment.count;
    const Wide between = Squared(difference) * control.count * treatment.count / count;
    return (control.squares + treatment.squares + between) / (count - 1);
  }

  // Returns the variance of one sample. If all are equal, a sample might still have been 0.
  Wide Spread() const { return JointVariance() > 0 ? JointVariance() : Squared(control.mean); }

  // Each arm's own variance is too small while the arm has not met a rare value.
  Wide CautiousVariance() const {
    // A small arm varies at least as much as both arms do together.
    const Wide pooled = (control.squares + treatment.squares) /
                        (control.count + treatment.count - 2) *
                        (1 / control.count + 1 / treatment.count);
    // The next unit of each arm might be like those of the other arm.
    const Wide one_unit = (JointVariance() > 0 ? Squared(difference) : Spread()) *
                          (1 / Squared(control.count) + 1 / Squared(treatment.count));
    const Wide larger =
        GUARD_AGAINST("evidence.pooled-variance", pooled > own_variance) ? pooled : own_variance;
    return GUARD_AGAINST("evidence.no-variance", one_unit > larger) ? one_unit : larger;
  }

  // These two are for the treatment's mean minus `factor` times the control's.
  Wide OwnVarianceWith(Wide factor) const {
    return treatment.variance_of_mean() + Squared(factor) * control.variance_of_mean();
  }
  Wide VarianceWith(Wide factor) const {
    return OwnVarianceWith(factor) + (variance - own_variance);
  }

  Comparison Result(Wide p_value, Wide half_width, double alpha) const {
    return {Narrowed(difference), Narrowed(std::min<Wide>(p_value, 1)),
            Estimate{Narrowed(difference), Narrowed(difference - half_width),
                     Narrowed(difference + half_width), 1 - alpha, Narrowed(control.mean),
                     Narrowed(treatment.mean)}};
  }

  Moments control;
  Moments treatment;
  Wide difference = treatment.mean - control.mean;
  Wide own_variance = OwnVarianceWith(1);
  Wide variance = CautiousVariance();
};

// `prior` is the variance of the normal mixture of the mSPRT.
Wide SequentialHalfWidth(Wide variance, Wide prior, Wide alpha) {
  if (variance == 0) {
    return 0;
  }
  return std::sqrt(variance) * std::sqrt(1 + variance / prior) *
         std::sqrt(std::log1p(prior / variance) - 2 * std::log(alpha));
}

// The prior of a difference has 0.2 standard deviations.
constexpr Wide kPriorShare = 0.04L;

// Compares a regression with a limit through a difference of the means. The interval of their ratio
// widens with the regression, so by itself it would be slowest to show the worst harm.
struct LimitTest {
  // Returns 1 if the regression lies above `limit`, -1 if it lies below, and otherwise 0.
  int SideOf(Wide limit) const {
    const Wide base = contrast.control.mean;
    const Wide gap = harm_sign * contrast.difference - limit * std::abs(base);
    const Wide variance = contrast.VarianceWith(1 + harm_sign * (base > 0 ? limit : -limit));
    if (std::abs(gap) <= SequentialHalfWidth(variance, kPriorShare * contrast.Spread(), alpha)) {
      return 0;
    }
    return gap > 0 ? 1 : -1;
  }

  // Moves a limit that has a side towards the regression, as far as it keeps that side.
  Wide Tighten(Wide limit, Wide regression) const {
    const int side = SideOf(limit);
    for (int i = 0; i < 50; ++i) {
      const Wide middle = (limit + regression) / 2;
      (SideOf(middle) == side ? limit : regression) = middle;
    }
    return limit;
  }

  const Contrast& contrast;
  Wide harm_sign;
  Wide alpha;
};

Wide LogGamma(Wide number) {
  int sign = 0;
  return lgammal_r(number, &sign);
}

// Returns the regularized incomplete beta function, from its continued fraction by Lentz's method.
// `rest` is 1 - x. Boost.Math has the function, but is slow to compile.
Wide IncompleteBeta(Wide a, Wide b, Wide x, Wide rest) {
  constexpr int kMaxTerms = 10'000;
  Wide fraction = 1;
  Wide numerators = 1;
  Wide denominators = 0;
  for (int i = 1; i < kMaxTerms && std::abs(numerators * denominators - 1) > 1e-18L; ++i) {
    const int m = i / 2;
    const Wide term =
        (i % 2 == 0 ? m * (b - m) : -(a + m) * (a + b + m)) * x / ((a + i - 1) * (a + i));
    denominators = 1 / (1 + term * denominators);
    numerators = 1 + term / numerators;
    fraction *= numerators * denominators;
  }
  const Wide log_beta = LogGamma(a) + LogGamma(b) - LogGamma(a + b);
  return std::exp(a * std::log(x) + b * std::log(rest) - log_beta) / (a * fraction);
}

// Returns both tails of Student's t distribution.
Wide StudentTails(Wide t, Wide freedom) {
  const Wide a = freedom / 2;
  const Wide x = freedom / (freedom + t * t);
  const Wide rest = t * t / (freedom + t * t);
  // The fraction converges quickly only on one side of this point.
  return x < (a + 1) / (a + 2.5L) ? IncompleteBeta(a, 0.5L, x, rest)
                                  : 1 - IncompleteBeta(0.5L, a, rest, x);
}

// Inverts StudentTails by bisecting the logarithm of t.
Wide StudentCriticalValue(Wide alpha, Wide freedom) {
  Wide low = -50;
  Wide high = 750;
  while (high - low > 1e-13L) {
    const Wide middle = (low + high) / 2;
    (StudentTails(std::exp(middle), freedom) > alpha ? low : high) = middle;
  }
  return std::exp(high);
}

}  // namespace

Comparison SequentialTest(const Arms& arms, double alpha) {
  const Contrast contrast(arms);
  const Wide variance = contrast.variance;
  if (contrast.JointVariance() == 0) {
    return {};
  }
  const Wide prior = kPriorShare * contrast.JointVariance();
  const Wide exponent = prior / (variance + prior) * Squared(contrast.difference) / (2 * variance);
  return contrast.Result(std::sqrt(1 + prior / variance) * std::exp(-exponent),
                         SequentialHalfWidth(variance, prior, alpha), alpha);
}

Comparison WelchTest(const Arms& arms, double alpha) {
  const Contrast contrast(arms);
  if (contrast.JointVariance() == 0) {
    return {};
  }
  const auto share = [&contrast](const Moments& arm) {
    const Wide own = contrast.own_variance;
    return Squared(own > 0 ? arm.variance_of_mean() / own : 0.5L) / (arm.count - 1);
  };
  const Wide freedom = 1 / (share(contrast.control) + share(contrast.treatment));
  const Wide error = std::sqrt(contrast.variance);
  return contrast.Result(StudentTails(contrast.difference / error, freedom),
                         StudentCriticalValue(alpha, freedom) * error, alpha);
}

GuardrailResult GuardrailTest(const Arms& arms, bool more_is_better, double max_regression,
                              double alpha) {
  GuardrailResult result{.max_regression = max_regression};
  if (arms.control.size() < 2 || arms.treatment.size() < 2) {
    return result;
  }
  const Contrast contrast(arms);
  const Wide base = contrast.control.mean;
  Wide regression = more_is_better ? -contrast.difference : contrast.difference;
  Wide lower = regression;
  Wide upper = regression;
  bool fails = false;
  bool passes = false;
  result.is_absolute = base == 0;
  if (result.is_absolute) {
    const Wide width = SequentialHalfWidth(contrast.variance, contrast.JointVariance(), alpha);
    lower -= width;
    upper += width;
    fails = lower > 0;
    passes = upper <= 0 && max_regression > 0;
  } else {
    regression /= std::abs(base);
    lower = upper = regression;
    const Wide ratio = contrast.treatment.mean / base;
    if (GUARD("evidence.ratio-varies", contrast.OwnVarianceWith(ratio) > 0)) {
      const Wide prior = Squared(max_regression > 0 ? max_regression : 0.05);
      const Wide width =
          SequentialHalfWidth(contrast.VarianceWith(ratio) / Squared(base), prior, alpha);
      lower -= width;
      upper += width;
      fails = lower > max_regression;
      passes = upper < max_regression;
    }
    const LimitTest test{contrast, more_is_better ? -1.0L : 1.0L, alpha / 2};
    const int side = fails || passes ? 0 : test.SideOf(max_regression);
    if (GUARD_AGAINST("evidence.large-regression", side != 0)) {
      (side > 0 ? fails : passes) = true;
      (side > 0 ? lower : upper) = test.Tighten(max_regression, regression);
    }
  }
  if (fails || passes) {
    result.status = fails ? kFail : kPass;
  }
  result.regression = Narrowed(regression);
  result.lower = Narrowed(lower);
  result.upper = Narrowed(upper);
  return result;
}

}  // namespace api::evidence
