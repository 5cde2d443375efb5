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

  Comparison Result(Wide p_value, Wide half_width, double alpha) const {
    return {Narrowed(difference), Narrowed(std::min<Wide>(p_value, 1)),
            Estimate{Narrowed(difference), Narrowed(difference - half_width),
                     Narrowed(difference + half_width), 1 - alpha, Narrowed(control.mean),
                     Narrowed(treatment.mean)}};
  }

  Moments control;
  Moments treatment;
  Wide difference = treatment.mean - control.mean;
  Wide variance = control.variance_of_mean() + treatment.variance_of_mean();
};

// `prior` is the variance of the normal mixture of the mSPRT.
Wide SequentialHalfWidth(Wide variance, Wide prior, Wide alpha) {
  if (variance == 0) {
    return 0;
  }
  return std::sqrt(variance) * std::sqrt(1 + variance / prior) *
         std::sqrt(std::log1p(prior / variance) - 2 * std::log(alpha));
}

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
  if (variance == 0) {
    return {Narrowed(contrast.difference), 1};
  }
  const Wide prior = 0.04L * contrast.JointVariance();
  const Wide exponent = prior / (variance + prior) * Squared(contrast.difference) / (2 * variance);
  return contrast.Result(std::sqrt(1 + prior / variance) * std::exp(-exponent),
                         SequentialHalfWidth(variance, prior, alpha), alpha);
}

Comparison WelchTest(const Arms& arms, double alpha) {
  const Contrast contrast(arms);
  if (contrast.variance == 0) {
    return {Narrowed(contrast.difference), contrast.difference == 0 ? 1.0 : 0.0};
  }
  const auto share = [&contrast](const Moments& arm) {
    return Squared(arm.variance_of_mean() / contrast.variance) / (arm.count - 1);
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
  Wide width = 0;
  bool fails = false;
  bool passes = false;
  result.is_absolute = base == 0;
  if (result.is_absolute) {
    width = SequentialHalfWidth(contrast.variance, contrast.JointVariance(), alpha);
    fails = regression - width > 0;
    passes = regression + width <= 0 && max_regression > 0;
  } else {
    regression /= std::abs(base);
    const Wide variance =
        (contrast.treatment.variance_of_mean() +
         Squared(contrast.treatment.mean / base) * contrast.control.variance_of_mean()) /
        Squared(base);
    width =
        SequentialHalfWidth(variance, Squared(max_regression > 0 ? max_regression : 0.05), alpha);
    const bool has_interval = GUARD("evidence.no-variance", variance > 0);
    fails = has_interval && regression - width > max_regression;
    passes = has_interval && regression + width < max_regression;
  }
  if (fails || passes) {
    result.status = fails ? kFail : kPass;
  }
  result.regression = Narrowed(regression);
  result.lower = Narrowed(regression - width);
  result.upper = Narrowed(regression + width);
  return result;
}

}  // namespace api::evidence
