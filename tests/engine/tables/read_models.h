// The read models of the tests, and their contents as text.

#pragma once

#include "tests/engine/store/fixture.h"

namespace engine::inline libhalo {

inline StateCodec<int> CodecOfNumbers(std::uint16_t version = 1) {
  return {.version = version,
          .save = [](int number) { return std::to_string(number); },
          .load = [](std::string_view text) { return std::stoi(std::string(text)); }};
}

inline std::string ParityOf(int number) {
  return number % 2 == 0 ? "even" : "odd";
}

// A number has as many keys as it has different digits, and 0 has none.
inline std::vector<std::string> DigitsOf(int number) {
  std::vector<std::string> digits;
  for (; number > 0; number /= 10) {
    digits.push_back(std::to_string(number % 10));
  }
  return digits;
}

inline std::string NumberUnlessZero(int number) {
  return number == 0 ? "" : std::to_string(number);
}

inline std::string ParityOfEvent(const Record& event) {
  return ParityOf(NumberIn(event));
}

inline std::string TextOfRows(const Reader& state, const Table<int>& table,
                              const Range& range = {}) {
  std::string text;
  state.Scan(table, range, [&](std::string_view key, int number) {
    text += std::string(key) + "=" + std::to_string(number) + " ";
  });
  return text;
}

inline std::string TextOfRows(const Reader& state, const Index<int>& index,
                              const Range& range = {}) {
  std::string text;
  state.Scan(index, range, [&](std::string_view index_key, std::string_view key, int number) {
    text += std::string(index_key) + ":" + std::string(key) + "=" + std::to_string(number) + " ";
  });
  return text;
}

// It takes a Store or a PastStore.
template <class Model>
absl::StatusOr<std::string> ReadRows(auto& store, const Model& model, const Range& range = {}) {
  std::string text;
  RETURN_IF_ERROR(store.Read([&](const Reader& state) { text = TextOfRows(state, model, range); }));
  return text;
}

}  // namespace engine::inline libhalo
