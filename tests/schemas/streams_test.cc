#include "schemas/streams.h"

#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace schemas {
namespace {

template <class Row>
constexpr bool kCompilesWithAllFields = requires {
  Row{.id = kAuditStream,
      .name = "a",
      .personal_data = PersonalData::kNone,
      .holds_denials = false,
      .mirrored = false};
};
template <class Row>
constexpr bool kCompilesWithoutPersonalData =
    requires { Row{.id = kAuditStream, .name = "a", .holds_denials = false, .mirrored = false}; };
template <class Row>
constexpr bool kCompilesWithoutDenials = requires {
  Row{.id = kAuditStream, .name = "a", .personal_data = PersonalData::kNone, .mirrored = false};
};
template <class Row>
constexpr bool kCompilesWithoutMirrored = requires {
  Row{.id = kAuditStream,
      .name = "a",
      .personal_data = PersonalData::kNone,
      .holds_denials = false};
};

TEST(StreamsTest, RowDoesNotCompileWithoutARequiredField) {
  EXPECT_TRUE(kCompilesWithAllFields<StreamRow>);
  EXPECT_FALSE(kCompilesWithoutPersonalData<StreamRow>);
  EXPECT_FALSE(kCompilesWithoutDenials<StreamRow>);
  EXPECT_FALSE(kCompilesWithoutMirrored<StreamRow>);
}

TEST(StreamsTest, ListsKeepTheirMembersInAscendingOrder) {
  using testing::ElementsAre;
  EXPECT_THAT(
      StreamsWhere(IsErasedFrom),
      ElementsAre(kControllerStateStream, kEnrollmentsStream, kDevicesStream, kSightingsStream,
                  kReportsStream, kSessionRevocationsStream, kCredentialsStream, kRequestsStream,
                  kEffectsStream, kDirectoryStream, kRecoveryStream));
  EXPECT_THAT(StreamsWhere(RetainsPersonalData),
              ElementsAre(kAuditStream, kKillSwitchStream, kResourcesStream, kDocumentsStream,
                          kStatusesStream, kAuditDebtsStream, kKindsStream));
  EXPECT_THAT(StreamsWhere(HoldsDenials),
              ElementsAre(kKillSwitchStream, kDocumentsStream, kEnrollmentsStream, kDevicesStream,
                          kSessionRevocationsStream, kCredentialsStream, kRequestsStream,
                          kDirectoryStream));
  EXPECT_THAT(StreamsWhere(IsMirrored),
              ElementsAre(kAuditStream, kKillSwitchStream, kResourcesStream, kStatusesStream,
                          kDevicesStream, kSightingsStream, kRequestsStream));
}

TEST(StreamsTest, UnknownStreamIsInNoList) {
  for (const StreamPredicate matches :
       {IsErasedFrom, RetainsPersonalData, HoldsDenials, IsMirrored}) {
    EXPECT_FALSE(matches(engine::StreamId{999}));
  }
}

TEST(StreamsTest, CoverageFailsWhenAnyCaseIsMissing) {
  std::vector<engine::StreamCursor> cases;
  for (const engine::StreamId stream : StreamsWhere(HoldsDenials)) {
    cases.push_back({stream});
  }
  EXPECT_TRUE(CoversStreams(cases, HoldsDenials));
  for (std::size_t i = 0; i < cases.size(); ++i) {
    auto others = cases;
    others[i].stream = kAuditStream;
    EXPECT_FALSE(CoversStreams(others, HoldsDenials)) << i;
  }
}

}  // namespace
}  // namespace schemas
