#include "api/spec_schema/spec_schemas.h"

#include <gmock/gmock.h>

#include "tests/api/spec_schema/testing.h"

namespace api {
namespace {

using projections::EntityDescriptor;
using projections::Registry;
using schema_test::Json;
using testing::ElementsAre;
using testing::HasSubstr;

constexpr const char* kDocument = R"(openapi: 3.0.3
info: {title: T, version: '1'}
paths: {}
components:
  schemas:
    AppleSpec: {type: object, required: [color]}
    RedSpec: {properties: {color: {default: red}}}
    OddSpec: {x-kubernetes-validations: [{rule: self.odd()}]}
    WordSpec: {properties: {word: {pattern: '^[[:alnum:]]+$', anyOf: null}}, required: null}
    TypoSpec: {type: integer, x-kubernetes-validations: [{rule: self != '0'}]}
    GrowingSpec: {properties: {size: {x-kubernetes-validations: [{rule: self >= oldSelf}]}}}
    BrokenSpec: {pattern: '('}
)";

Registry Apples(const std::string& schema, bool required, std::optional<bool> rules = {}) {
  EntityDescriptor apple;
  apple.kind = "Apple";
  apple.plural = "apples";
  apple.spec_schema_name = schema;
  apple.require_spec_schema = required;
  apple.schema_rules = rules;
  return *Registry::Create({apple});
}

std::string Why(const absl::Status& status) {
  return std::string(status.message().data(), status.message().size());
}

TEST(SpecSchemasTest, AKindHasTheSchemaThatItNames) {
  const auto schemas = SpecSchemas::Create(kDocument, Apples("AppleSpec", true));
  ASSERT_TRUE(schemas.ok()) << schemas.status();
  EXPECT_EQ(*schemas->NameFor("Apple"), "AppleSpec");
  EXPECT_EQ(schemas->NameFor("Pear"), nullptr);
  EXPECT_EQ(schemas->Check("Apple", Json("{}")).at(0).path, "spec.color");
  EXPECT_TRUE(schemas->Check("Apple", Json(R"({"color": 1})")).empty());
  EXPECT_TRUE(schemas->Check("Pear", Json("{}")).empty());
  EXPECT_TRUE(SpecSchemas().Check("Apple", Json("{}")).empty());
}

TEST(SpecSchemasTest, AFilesRulesAlwaysApply) {
  for (const std::optional<bool> rules : {std::optional<bool>(), {true}}) {
    const auto schemas =
        SpecSchemas::Create(kDocument, Apples("GrowingSpec", false, rules)).value();
    EXPECT_EQ(schemas.Find("Apple")->Check(Json(R"({"size":1})"), R"({"size":20})").size(), 1U);
    EXPECT_TRUE(schemas.warnings().empty());
  }
  EXPECT_THAT(Why(SpecSchemas::Create(kDocument, Apples("RedSpec", true, false)).status()),
              HasSubstr("delete the line `schema_rules: false`"));
  EXPECT_TRUE(SpecSchemas::Create(kDocument, Apples("", false, false)).ok());
  EXPECT_THAT(Why(SpecSchemas::Create(kDocument, Apples("OddSpec", true)).status()),
              HasSubstr("OddSpec: the rule `self.odd()`"));
}

TEST(SpecSchemasTest, NullKeywordsAndPosixClassesNeedNoRules) {
  const auto schemas = SpecSchemas::Create(kDocument, Apples("WordSpec", true)).value();
  EXPECT_TRUE(schemas.warnings().empty());
  EXPECT_TRUE(schemas.Check("Apple", Json(R"({"word": "abc1"})")).empty());
  EXPECT_EQ(schemas.Check("Apple", Json(R"({"word": "a]"})")).size(), 1U);
}

TEST(SpecSchemasTest, AComparisonWithAnotherTypeIsAWarning) {
  EXPECT_THAT(SpecSchemas::Create(kDocument, Apples("TypoSpec", true, true)).value().warnings(),
              ElementsAre(HasSubstr("TypoSpec: the rule `self != '0'` compares")));
}

TEST(SpecSchemasTest, OnlyTheOptionalSchemaOfAStockKindMayBeMissing) {
  EXPECT_THAT(Why(SpecSchemas::Create(kDocument, Apples("PearSpec", false)).status()),
              HasSubstr("kind Apple requires the schema PearSpec"));
  EXPECT_THAT(Why(SpecSchemas::WithoutDocument(Apples("ChannelSpec", false)).status()),
              HasSubstr("set server.openapi_schema_path"));
  EXPECT_TRUE(SpecSchemas::WithoutDocument(Apples("", false))->missing().empty());
  EntityDescriptor channel = *Registry::Stock().FindKind("Channel");
  const auto create = [&] { return SpecSchemas::Create(kDocument, *Registry::Create({channel})); };
  EXPECT_THAT(create().value().missing(), ElementsAre("ChannelSpec"));
  channel.spec_schema_name = "ChanelSpec";
  EXPECT_FALSE(create().ok());
}

TEST(SpecSchemasTest, EachFaultHasALineOfItsOwn) {
  std::vector<EntityDescriptor> kinds = Registry::Stock().entities();
  kinds[1].spec_schema_name = "OddSpec";
  kinds[1].schema_rules = false;
  kinds[2].spec_schema_name = "BrokenSpec";
  EXPECT_THAT(Why(SpecSchemas::Create(kDocument, *Registry::Create(kinds)).status()),
              testing::MatchesRegex("kind Cluster requires [^\n]*\nkind NodePool cannot [^\n]*\n"
                                    "kind NodePool has rules [^\n]*\n[^\n]*BrokenSpec[^\n]*"));
}

TEST(SpecSchemasTest, ASchemaThatCannotBeRunIsRefused) {
  EXPECT_THAT(Why(SpecSchemas::Create(kDocument, Apples("BrokenSpec", false)).status()),
              HasSubstr("#/components/schemas/BrokenSpec: the pattern"));
  EXPECT_FALSE(SpecSchemas::Create("nothing", Apples("", false)).ok());
}

}  // namespace
}  // namespace api
