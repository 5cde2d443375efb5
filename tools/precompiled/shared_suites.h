// GoogleTest instantiates its registry of TEST_P cases once for each fixture, which takes a quarter
// of a second. The code depends only on the type of the parameter, so these fixtures share it.

#pragma once

#include <type_traits>

#include <gtest/gtest.h>

namespace testing::internal {

// A fixture with a set-up or tear-down of its whole suite keeps a registry of its own.
template <class Fixture>
concept SharesRegistry = !std::is_same_v<Fixture, TestWithParam<typename Fixture::ParamType>> &&
                         &Fixture::SetUpTestSuite == &Test::SetUpTestSuite &&
                         &Fixture::TearDownTestSuite == &Test::TearDownTestSuite &&
                         &Fixture::SetUpTestCase == &Test::SetUpTestCase &&
                         &Fixture::TearDownTestCase == &Test::TearDownTestCase;

template <SharesRegistry Fixture>
class ParameterizedTestSuiteInfo<Fixture>
    : public ParameterizedTestSuiteInfo<TestWithParam<typename Fixture::ParamType>> {
 public:
  // The parameters of the constructor differ between the versions of GoogleTest.
  using Shared = ParameterizedTestSuiteInfo<TestWithParam<typename Fixture::ParamType>>;
  using Shared::Shared;

  TypeId GetTestSuiteTypeId() const override { return GetTypeId<Fixture>(); }
};

}  // namespace testing::internal
