// The shapes of data that fill a table on disk in other ways than the ledger's.

#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace bench {

struct DataShape {
  std::string_view name;
  std::uint64_t rows;  // By default, they are more than the default budget holds.
  std::size_t event_bytes;
  std::uint64_t events_of_write;
  std::uint64_t events_of_row = 1;  // All rows get one event before any gets its next.
};

inline constexpr std::array<DataShape, 6> kDataShapes = {{
    {"200b", 600'000, 200, 1000},
    {"2kb", 200'000, 2000, 100},
    {"20kb", 20'000, 20'000, 10},
    {"words", 30'000, 700, 50},        // An index has each of the row's 100 words.
    {"apart", 150'000, 200, 1000, 4},  // A row grows with each event.
    {"models", 300'000, 200, 3000},    // It has a unique index, a plain one and a derived table.
}};

}  // namespace bench
