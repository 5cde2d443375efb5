// Matchers of GoogleTest for what Fixture::When (engine/testing.h) returns. Only tests that include
// this header need GoogleMock.

#pragma once

#include <ostream>
#include <string>

#include <gmock/gmock.h>

#include "engine/testing.h"

namespace engine::inline libhalo {

inline void PrintTo(const Change& change, std::ostream* out) {
  *out << change.stream.name() << "[" << ::testing::PrintToString(change.key) << "] "
       << (change.removes ? "is removed" : "gets " + ::testing::PrintToString(change.payload));
}

}  // namespace engine::inline libhalo

namespace engine::test::inline libhalo {

// Matches a write that has failed with this code.
MATCHER_P(IsRefused, code, "is refused with " + absl::StatusCodeToString(code)) {
  *result_listener << (arg.ok() ? "it commits " + ::testing::PrintToString(*arg)
                                : arg.status().ToString());
  return arg.status().code() == code;
}

// Matches a write that has committed exactly these changes, in this order.
inline ::testing::Matcher<const absl::StatusOr<Changes>&> Commits(const Changes& changes) {
  const auto text_of = [](const absl::StatusOr<Changes>& written) {
    std::vector<std::string> lines;
    for (const Change& change : written.value_or(Changes())) {
      lines.push_back(::testing::PrintToString(change));
    }
    return written.ok() ? lines : std::vector{written.status().ToString()};
  };
  return ::testing::ResultOf(text_of, ::testing::ElementsAreArray(text_of(changes)));
}

}  // namespace engine::test::inline libhalo
