#include "api/policy/reference.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "api/policy/document.h"

namespace api::policy {
namespace {

TEST(PolicyReferenceTest, EveryFieldHasASentenceThatFitsATable) {
  for (const JsonValue& document : DescribeFields()) {
    for (const JsonValue& field : ListAt(document, "fields")) {
      EXPECT_THAT(TextAt(field, "description"), testing::MatchesRegex("[A-Z][^|\n]+\\."))
          << TextAt(document, "document") << " " << TextAt(field, "path");
    }
  }
}

TEST(PolicyReferenceTest, SectionsThatTheDecoderOnlyCarriesHaveTheirFields) {
  EXPECT_THAT(ReferencePage(),
              testing::AllOf(testing::HasSubstr("`governance.freezes[].weekly.from`"),
                             testing::HasSubstr("`supplyChain.artifacts[].digest`")));
}

}  // namespace
}  // namespace api::policy
