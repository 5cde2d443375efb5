// EXPECT_OK, ASSERT_OK and StatusIs, which this Abseil does not have yet.

#pragma once

#include <absl/status/status.h>
#include <absl/status/statusor.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace support {

inline const absl::Status& StatusOf(const absl::Status& status) {
  return status;
}
template <class T>
const absl::Status& StatusOf(const absl::StatusOr<T>& status_or) {
  return status_or.status();
}

inline testing::AssertionResult StatusIsOk(const char* expression, const absl::Status& status) {
  if (status.ok()) {
    return testing::AssertionSuccess();
  }
  return testing::AssertionFailure() << expression << " is not OK: " << status.ToString();
}

// Not a matcher, which would take a fifth of a second to compile for each type.
template <class T>
testing::AssertionResult IsOk(const char* expression, const T& result) {
  return StatusIsOk(expression, StatusOf(result));
}

MATCHER_P(StatusIs, code, "") {
  *result_listener << "which is " << StatusOf(arg).ToString();
  return StatusOf(arg).code() == code;
}

MATCHER_P2(StatusIs, code, message_matcher, "") {
  *result_listener << "which is " << StatusOf(arg).ToString();
  const std::string message(StatusOf(arg).message().data(), StatusOf(arg).message().size());
  return StatusOf(arg).code() == code &&
         ::testing::ExplainMatchResult(message_matcher, message, result_listener);
}

}  // namespace support

#define EXPECT_OK(expression) EXPECT_PRED_FORMAT1(::support::IsOk, expression)
#define ASSERT_OK(expression) ASSERT_PRED_FORMAT1(::support::IsOk, expression)
#define ASSERT_OK_AND_ASSIGN(declaration, expression) \
  ASSERT_OK_AND_ASSIGN_INNER(ENGINE_TEST_JOIN(status_or_, __LINE__), declaration, expression)
#define ENGINE_TEST_JOIN_INNER(a, b) a##b
#define ENGINE_TEST_JOIN(a, b) ENGINE_TEST_JOIN_INNER(a, b)
#define ASSERT_OK_AND_ASSIGN_INNER(name, declaration, expression) \
  auto name = (expression);                                       \
  ASSERT_OK(name);                                                \
  declaration = *std::move(name)
