// Counts the tokens of a model call, before and after it, and prices them.
// Thread-safe; never blocks. All texts must have passed CheckJson.

#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace api::shadow {

// These convert between dollars and the billionths of a dollar that all amounts are kept in.
std::int64_t NanoUsd(double usd);
double Usd(std::int64_t amount);

struct Usage {
  // Returns nothing if the response does not count its tokens.
  static std::optional<Usage> Of(std::string_view response);

  std::int64_t input = 0;
  std::int64_t output = 0;
  std::int64_t cache_read = 0;
  std::int64_t cache_write = 0;
  // The part of `input` that the cache's counts repeat, as with OpenAI and Gemini.
  std::int64_t repeated = 0;
};

// Prices are in dollars for a million tokens. A cache price of zero means the input's price.
struct Prices {
  std::int64_t Cost(const Usage& usage) const;
  // Returns the most that one call with this body can cost.
  std::int64_t Reservation(std::string_view body) const;

  double input = 3;
  double output = 15;
  double cache_read = 0;
  double cache_write = 0;
};

}  // namespace api::shadow
