// These tests change specs that are older than their schema.

#include "api/spec_schema/unchanged.h"

#include <gmock/gmock.h>

#include "api/spec_schema/spec_schema.h"
#include "tests/api/spec_schema/testing.h"

namespace api::unchanged_cases {
namespace {

using schema_test::Json;

// Returns the paths of the errors, each followed by a space.
std::string Refused(const std::string& schema, const std::string& stored, const std::string& spec,
                    bool with_rules = true) {
  const auto compiled = SpecSchema::Compile(Json(schema), with_rules).value();
  JsonValue value = Json(spec);
  EXPECT_TRUE(compiled->ApplyDefaults(value).ok());
  std::string paths;
  for (const SchemaError& error : compiled->CheckChange(value, stored).errors) {
    paths += error.path + " ";
  }
  return paths;
}

TEST(UnchangedValuesTest, OnlyWhatChangesIsChecked) {
  for (const std::string tight :
       {R"({"maximum":5})", R"({"type":"string"})", R"({"enum":[1]})", R"({"not":{"minimum":6}})",
        R"({"allOf":[{"maximum":5}]})", R"({"x-kubernetes-validations":[{"rule":"self <= 5"}]})"}) {
    const std::string schema = R"({"properties":{"a":)" + tight + "}}";
    EXPECT_EQ(Refused(schema, R"({"a":9,"b":1})", R"({"a":9.0,"b":2})"), "") << tight;
    EXPECT_EQ(Refused(schema, R"({"a":9,"b":1})", R"({"a":8,"b":1})"), "spec.a ") << tight;
    EXPECT_EQ(Refused(schema, R"({"b":9})", R"({"a":9})"), "spec.a ") << tight;
    EXPECT_EQ(Refused(schema, "", R"({"a":9})"), "spec.a ") << tight;
  }
  EXPECT_EQ(Refused(R"({"properties":{"a":{"maximum":5}}})", R"({"a":9})", R"({"a":9,"b":2})",
                    /*with_rules=*/false),
            "spec.a ");
}

TEST(UnchangedValuesTest, AnObjectChangesWithAnyOfItsMembers) {
  const std::string schema = R"({"properties":{"o":{"required":["r"],"additionalProperties":false,
      "properties":{"r":{},"n":{},"d":{"default":1}}}}})";
  const std::string stored = R"({"o":{"n":1,"gone":1}})";
  EXPECT_EQ(Refused(schema, stored, R"({"o":{"n":1,"gone":1},"b":1})"), "");
  EXPECT_EQ(Refused(schema, stored, R"({"o":{"n":2,"gone":1}})"), "spec.o.r ");
  EXPECT_EQ(Refused(schema, stored, R"({"o":{"n":1}})"), "spec.o.r ");
  EXPECT_EQ(Refused(schema, stored, R"({"o":{"r":1,"gone":2}})"), "spec.o.gone ");
}

TEST(UnchangedValuesTest, OnlyAMapListHasUnchangedItemsWhenItChanges) {
  const std::string items = R"("items":{"properties":{"k":{},"n":{"maximum":5}}}})";
  const std::string atomic = R"({"properties":{"l":{)" + items + "}}";
  const std::string map = R"({"properties":{"l":{"x-kubernetes-list-type":"map",
      "x-kubernetes-list-map-keys":["k"],)" +
                          items + "}}";
  const std::string stored = R"({"l":[{"k":1,"n":9}]})";
  EXPECT_EQ(Refused(atomic, stored, R"({"l":[{"k":1,"n":9}],"b":1})"), "");
  EXPECT_EQ(Refused(atomic, stored, R"({"l":[{"k":1,"n":9},{"k":2}]})"), "spec.l.0.n ");
  EXPECT_EQ(Refused(map, stored, R"({"l":[{"k":2},{"k":1,"n":9,"b":1}]})"), "");
  EXPECT_EQ(Refused(map, stored, R"({"l":[{"k":2,"n":9}]})"), "spec.l.0.n ");
  const std::string twice = R"({"l":[{"k":1,"n":1},{"k":1,"n":2}]})";
  EXPECT_EQ(Refused(map, twice, R"({"l":[{"k":1,"n":1},{"k":1,"n":2}],"b":1})"), "");
  EXPECT_EQ(Refused(map, twice, R"({"l":[{"k":1,"n":2},{"k":1,"n":1}]})"), "spec.l.1 ");
}

TEST(UnchangedValuesTest, TheOrderOfAMapListIsNoChange) {
  const std::string list = R"("maxItems":1,"items":{"properties":{"k":{},"n":{}}}}}})";
  const std::string map = R"({"properties":{"l":{"x-kubernetes-list-type":"map",
      "x-kubernetes-list-map-keys":["k"],)" +
                          list;
  const std::string stored = R"({"l":[{"k":1},{"k":2}]})";
  const std::string reordered = R"({"l":[{"k":2},{"k":1}]})";
  EXPECT_EQ(Refused(map, stored, reordered), "");
  EXPECT_EQ(Refused(map, stored, R"({"l":[{"k":2},{"k":1,"n":1}]})"), "spec.l ");
  EXPECT_EQ(Refused(map, stored, R"({"l":[{"k":2},{"k":2}]})"), "spec.l ");
  EXPECT_EQ(Refused(R"({"properties":{"l":{)" + list, stored, reordered), "spec.l ");
}

TEST(UnchangedValuesTest, ARuleWithOldSelfAlwaysRuns) {
  const std::string schema = R"({"properties":{"o":{"properties":{"a":
      {"x-kubernetes-validations":[{"rule":"self > oldSelf"}]}}}}})";
  EXPECT_EQ(Refused(schema, R"({"o":{"a":1}})", R"({"o":{"a":1},"b":1})"), "spec.o.a ");
}

TEST(UnchangedValuesTest, AValidSpecCannotBecomeInvalid) {
  const std::string start = R"({"$schema":"https://json-schema.org/draft/2020-12/schema",
      "$defs":{"small":{"properties":{"a":{"maximum":5}}}},)";
  const std::string small = R"({"$ref":"#/$defs/small"})";
  const std::string has_b = R"({"required":["b"]})";
  for (const std::string& rest :
       {R"("if":)" + has_b + R"(,"then":)" + small, R"("dependentSchemas":{"b":)" + small + "}",
        R"("anyOf":[{"not":)" + has_b + "}," + small + "]",
        R"("if":{"not":)" + has_b + R"(,"properties":{"a":{}}},"properties":{"b":{}},
           "unevaluatedProperties":false)",
        std::string(R"j("x-kubernetes-validations":[{"rule":"self.a < 5 || !has(self.b)"}])j")}) {
    EXPECT_EQ(Refused(start + rest + "}", "", R"({"a":9})"), "") << rest;
    EXPECT_NE(Refused(start + rest + "}", R"({"a":9})", R"({"a":9,"b":1})"), "") << rest;
  }
  // The same schema has passed the unchanged value before the alternatives ask it.
  EXPECT_EQ(Refused(start + R"("allOf":[)" + small + R"(],"anyOf":[)" + small + "]}", R"({"a":9})",
                    R"({"a":9,"b":1})"),
            "spec ");
}

TEST(UnchangedValuesTest, OnlyAnInvalidSpecRestsOnTheStoredOne) {
  const auto schema = SpecSchema::Compile(Json(R"({"properties":{"a":{"maximum":5}}})"), true);
  EXPECT_FALSE((*schema)->CheckChange(Json(R"({"a":1,"b":1})"), R"({"a":1})").rests_on_stored);
  EXPECT_TRUE((*schema)->CheckChange(Json(R"({"a":9,"b":1})"), R"({"a":9})").rests_on_stored);
}

}  // namespace
}  // namespace api::unchanged_cases
