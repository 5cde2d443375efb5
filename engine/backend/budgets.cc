#include "engine/backend/budgets.h"

#include <charconv>

#include "engine/base/guard.h"

namespace engine::inline libhalo {
namespace {

std::int64_t CappedSum(std::int64_t a, std::int64_t b) {
  std::int64_t sum = 0;
  const bool overflows = __builtin_add_overflow(a, b, &sum);
  return GUARD("budgets.overflow", !overflows) ? sum : kMaxSpend;
}

}  // namespace

Spend& Spend::operator+=(const Spend& more) {
  nano_usd = CappedSum(nano_usd, more.nano_usd);
  tokens = CappedSum(tokens, more.tokens);
  return *this;
}

bool Spend::Reaches(const Spend& limit) const {
  return (limit.nano_usd > 0 && nano_usd >= limit.nano_usd) ||
         (limit.tokens > 0 && tokens >= limit.tokens);
}

// Multiplying the double would be off by some nano-dollars from a few million dollars on.
std::int64_t NanoDollars(double usd) {
  constexpr std::int64_t kTooManyDollars = kMaxSpend / kNanosPerDollar + 1;
  if (!(usd > 1e-10 && usd < kTooManyDollars)) {
    return usd > 1 ? kMaxSpend : 0;
  }
  char text[48];
  std::ranges::fill(text, '0');
  char* const end = std::to_chars(text, std::end(text), usd, std::chars_format::fixed).ptr;
  const char* const fraction = std::find(text, end, '.') + 1;
  std::int64_t tenths = 0;
  std::from_chars(fraction, fraction + 10, tenths);
  return CappedSum(static_cast<std::int64_t>(usd) * kNanosPerDollar, (tenths + 5) / 10);
}

Spend BudgetCounter::Spent() const {
  Spend sum;
  for (const auto& [start, spent] : buckets) {
    sum += spent;
  }
  return sum;
}

}  // namespace engine::inline libhalo
