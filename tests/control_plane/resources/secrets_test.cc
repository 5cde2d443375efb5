// These tests check that the commands and the server hide the same secrets of a resource.

#include "api/cli/adapter/run_secrets.h"
#include "api/common/quoting.h"
#include "api/spec_schema/passwords.h"
#include "tests/control_plane/resources/fixture.h"

namespace resource_cli {
namespace {

constexpr char kKindWithPasswords[] = R"(
kind: Vault
plural: vaults
schema:
  $schema: https://json-schema.org/draft/2020-12/schema
  $defs: {pin: {type: string, format: password}}
  properties:
    size: {}
    image: {}
    pin: {$ref: '#/$defs/pin'}
    codes: {additionalProperties: {items: {anyOf: [{type: integer}, {$ref: '#/$defs/pin'}]}}}
)";

class HiddenSecretsTest : public ResourceCommandTest {
 protected:
  void SetUp() override {
    ResourceCommandTest::SetUp();
    Serve();
  }

  void Define(const std::string& more = "") {
    Write("kind.yaml", kKindWithPasswords + more);
    ASSERT_THAT(Sh("halo kinds apply -f kind.yaml"), StartsWith("0 "));
  }
  static std::string Vault(const std::string& secret) {
    return Doc("Vault", "a",
               "labels: {db-password: " + secret + "}, spec: {size: 7, pin: " + secret +
                   ", codes: {door: [" + secret + "]}}");
  }
};
ON_STORES(HiddenSecretsTest, "Files");

TEST_P(HiddenSecretsTest, DifferencesObeyTheSchemaInEveryFormat) {
  Define();
  Apply(Vault("hush1"));
  Sh("cp in.yaml old.yaml");
  Apply(Vault("hush2"));
  const std::string tx = Json("history vault a").At("/items/0/tx");
  for (const std::string& command :
       std::vector<std::string>{"halo diff -f old.yaml", "halo revert vault a --dry-run",
                                "halo undo --dry-run --actor alice@example.com --since " + tx}) {
    EXPECT_THAT(Sh(command), AllOf(HasSubstr("+ spec.pin: \"***\" (a secret differs)\n"),
                                   Not(HasSubstr("hush"))));
    EXPECT_THAT(Sh(command + " -o json"), AllOf(HasSubstr("***"), Not(HasSubstr("hush"))));
    EXPECT_THAT(Sh(command + " -o json --show-secrets"), Not(HasSubstr("***")));
  }
  EXPECT_THAT(Sh("halo diff -f old.yaml -o json"), HasSubstr(R"("hidden":true)"));
  EXPECT_THAT(Sh("halo history vault a"),
              AllOf(HasSubstr(R"("***" -> "***" (a secret differs))"), Not(HasSubstr("hush"))));
  EXPECT_THAT(Sh("sed 's/name: a/name: b/' old.yaml | halo diff -f -"),
              AllOf(HasSubstr("+ spec.size: 7"), Not(HasSubstr("hush"))));
  for (const std::string& path :
       {std::string("/api/v1/streams/resources/records"), "/api/v1/transactions/" + tx}) {
    EXPECT_THAT(a().Get(path).body, AllOf(HasSubstr("door"), Not(HasSubstr("hush"))));
  }
}

TEST_P(HiddenSecretsTest, AnImageWithAPortIsNoPassword) {
  Apply(Doc("Channel", "a", "spec: {image: 'oci://host:5000/shop/web@sha256:0a'}"));
  EXPECT_EQ(Sh("sed s/web/api/ in.yaml | halo diff -f -"),
            "1 channel/a would change\n- spec.image: \"oci://host:5000/shop/web@sha256:0a\"\n"
            "+ spec.image: \"oci://host:5000/shop/api@sha256:0a\"\n");
}

TEST_P(HiddenSecretsTest, TheServerAddsMasksOnlyIfItIsAsked) {
  Define("schema_rules: false");
  Apply(Vault("hush1"));
  const std::string path = kApi + ("vaults/" + IdOf("vault a"));
  EXPECT_THAT(a().Get(path).body, AllOf(Not(HasSubstr("secrets")), Not(HasSubstr("***"))));
  auto headers = plane::As(plane::kAlice);
  headers.push_back({"X-Halo-Mask", "true"});
  EXPECT_THAT(a().Call({"GET", path, "", headers}).body,
              AllOf(HasSubstr(R"("secrets":{"labels":{"db-password":"***"},)"
                              R"("spec":{"codes":{"door":{"0":"***"}},"pin":"***"}})"),
                    HasSubstr(R"("pin":"hush1")")));
}

TEST_P(HiddenSecretsTest, ARunKnowsTheSecretsOfItsInput) {
  Define();
  int reads = 0;
  const auto read = [&](const std::string& path) {
    ++reads;
    return api::ParseJson(a().Get(path).body).value.value_or(nullptr);
  };
  const std::string input = R"({"resource": {"kind": "Vault", "spec": {"pin": "first"}},
      "targets": {"next": [{"resource": {"kind": "Vault", "spec": {"pin": "second"}}}]},
      "report": {"data": {"url": "pg://ann:third@host", "size": "large"}}})";
  EXPECT_EQ(api::cli::adapter::MaskedOutput("first second third large",
                                            api::cli::adapter::RunSecrets().Of(input, read)),
            "*** *** *** large");
  EXPECT_EQ(reads, 1);
}

TEST(SchemaPasswordsTest, OnlyTheSchemasOfAValueDecide) {
  const auto json = [](const char* text) { return api::ParseJson(text).value.value_or(nullptr); };
  const auto schema = Must(api::SpecSchema::Compile(json(R"({
      "$schema": "https://json-schema.org/draft/2020-12/schema",
      "properties": {"host": {}, "login": {"prefixItems": [{}, {"format": "password"}]}},
      "patternProperties": {"^x-": {}}, "additionalProperties": {"format": "password"}})"),
                                                    /*with_rules=*/false));
  EXPECT_EQ(api::PasswordsIn(schema.get(), json(R"({
                "host": "a", "x-note": "b", "other": "c", "login": ["d", "e", "f"]})")),
            json(R"({"other": "***", "login": {"1": "***"}})"));
}

TEST(DroppedPasswordTest, ItIsFoundWhereverTheSchemaHasIt) {
  const auto compile = [](const std::string& text) {
    const std::string json = api::Substitute(text, {{"PIN", R"({"format":"password"})"}});
    return Must(api::SpecSchema::Compile(api::ParseJson(json).value.value_or(nullptr), false));
  };
  const std::string pin = R"({"properties":{"pin":PIN}})";
  const std::string map = R"({"additionalProperties":PIN})";
  const std::string tree = R"({"properties":{"pin":PIN,"next":{"$ref":"#"}}})";
  const std::vector<std::array<std::string, 3>> cases = {
      {pin, R"({"properties":{"pin":{}}})", "spec.pin"},
      {pin, R"({"properties":{"code":PIN}})", "spec.pin"},
      {pin, R"({"allOf":[{"properties":{"pin":PIN,"code":PIN}}]})", ""},
      {pin, map, ""},
      {map, pin, "spec.*"},
      {map, R"({"properties":{"a":{}},"additionalProperties":PIN})", "spec.a"},
      {R"({"properties":{"a":{"items":PIN}}})", "{}", "spec.a.*"},
      {R"({"properties":{"a":{"items":PIN}}})", R"({"properties":{"a":PIN}})", ""},
      {tree, tree, ""},
      {tree, pin, "spec.next.pin"},
      {"{}", pin, ""}};
  for (const auto& [before, after, path] : cases) {
    EXPECT_EQ(api::DroppedPassword(compile(before).get(), compile(after).get()), path)
        << before << " to " << after;
  }
  EXPECT_EQ(api::DroppedPassword(compile(pin).get(), nullptr), "spec.pin");
}

}  // namespace
}  // namespace resource_cli
