// Matchers of GoogleTest for what Fixture::When (engine/testing.h) returns. Only tests that include
// this header need GoogleMock.

#pragma once

#include <algorithm>
#include <ostream>
#include <string>

#include <gmock/gmock.h>

#include "engine/testing.h"

namespace engine::inline libhalo {

// GoogleTest prints with these three. The first shows the fields of a FlatBuffer, if flatc has got
// `--reflect-names`.
inline void PrintTo(Timestamp time, std::ostream* out) {
  *out << FormatTimestamp(time);
}
inline void PrintTo(const Change& change, std::ostream* out) {
  *out << change.stream.name() << "[" << ::testing::PrintToString(change.key) << "] ";
  if (const auto describe = change.stream.definition().describe; change.removes) {
    *out << "is removed";
  } else {
    *out << "gets "
         << (describe ? describe(change.payload) : ::testing::PrintToString(change.payload));
  }
}
inline void PrintTo(const absl::StatusOr<Changes>& written, std::ostream* out) {
  *out << (written.ok() ? "commits " + ::testing::PrintToString(*written)
                        : "is refused with " + written.status().ToString());
}
template <class Result>
void PrintTo(const absl::StatusOr<Outcome<Result>>& written, std::ostream* out) {
  *out << (written.ok() ? "commits " + ::testing::PrintToString(written->changes) +
                              " and returns " + ::testing::PrintToString(written->result)
                        : "is refused with " + written.status().ToString());
}

}  // namespace engine::inline libhalo

namespace engine::test::inline libhalo {

// These three are private to Halo.
inline absl::StatusOr<Changes> ChangesOfWrite(const absl::StatusOr<Changes>& written) {
  return written;
}
template <class Result>
absl::StatusOr<Changes> ChangesOfWrite(const absl::StatusOr<Outcome<Result>>& written) {
  HALO_RETURN_IF_ERROR(written.status());
  return written->changes;
}
inline bool IsSameChange(const Change& one, const Change& other) {
  const auto normalize = one.stream.definition().normalize;
  return one.stream.name() == other.stream.name() && one.key == other.key &&
         one.removes == other.removes && one.fault == other.fault &&
         (one.payload == other.payload ||
          (normalize != nullptr && normalize(one.payload) == normalize(other.payload)));
}

// Matches a write that has failed with this code.
MATCHER_P(IsRefused, code,
          (negation ? "is not refused with " : "is refused with ") +
              absl::StatusCodeToString(code)) {
  return arg.status().code() == code;
}

// Private to Halo. A macro's matcher cannot take a list in braces, so Commits makes this one.
MATCHER_P(CommitsChanges, changes,
          (negation ? "does not commit " : "commits ") + ::testing::PrintToString(changes)) {
  const absl::StatusOr<Changes> written = ChangesOfWrite(arg);
  if (!written.ok()) {
    return false;
  }
  const auto [actual, expected] = std::ranges::mismatch(*written, changes, IsSameChange);
  if (actual != written->end() && expected != changes.end() && changes.size() > 1) {
    *result_listener << "where change #" << actual - written->begin()
                     << " is the first to differ: " << ::testing::PrintToString(*actual);
  }
  return actual == written->end() && expected == changes.end();
}

// Matches a write that has committed exactly these changes, in this order. Two FlatBuffers of a
// table of engine/flat.h are the same if their objects are, however they were built.
inline auto Commits(const Changes& changes) {
  return CommitsChanges(changes);
}

}  // namespace engine::test::inline libhalo
