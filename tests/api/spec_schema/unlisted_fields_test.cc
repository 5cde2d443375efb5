#include "api/spec_schema/unlisted_fields.h"

#include <gtest/gtest.h>

#include "api/common/quoting.h"
#include "tests/api/spec_schema/testing.h"

namespace api::unlisted_cases {
namespace {

std::string Unlisted(const std::string& schema, const std::string& spec) {
  const auto compiled = SpecSchema::Compile(schema_test::Json(schema), false).value();
  return JoinTexts(FindUnlistedFields(*compiled, schema_test::Json(spec)), " ");
}

TEST(UnlistedFieldsTest, TheyAreFoundInObjectsListsAndMaps) {
  EXPECT_EQ(Unlisted(R"({"properties":{"a":{},"list":{"items":{"$ref":"#"}},
                         "map":{"additionalProperties":{"$ref":"#"}}}})",
                     R"({"a":{"x":1},"b":1,"list":[{"a":1},{"c":1}],"map":{"any":{"d":1}}})"),
            "spec.b spec.list.1.c spec.map.any.d");
}

TEST(UnlistedFieldsTest, ASchemaMayListAFieldInAnyWayOrAllowAll) {
  const std::string modern = R"("$schema":"https://json-schema.org/draft/2020-12/schema",)";
  const std::vector<std::string> ways = {R"("additionalProperties":true)",
                                         R"("x-kubernetes-preserve-unknown-fields":true)",
                                         R"("required":["b"])",
                                         R"("allOf":[{"properties":{"b":{}}}])",
                                         R"("oneOf":[{"required":["c"]},{"properties":{"b":{}}}])",
                                         modern + R"("patternProperties":{"b":{}})"};
  for (const std::string& more : ways) {
    EXPECT_EQ(Unlisted(R"({"properties":{"a":{}},)" + more + "}", R"({"a":1,"b":1})"), "") << more;
  }
  EXPECT_EQ(Unlisted(R"({"type":"object"})", R"({"b":1})"), "");
  EXPECT_EQ(Unlisted(R"({"not":{"properties":{"a":{}}}})", R"({"b":1})"), "");
}

}  // namespace
}  // namespace api::unlisted_cases
