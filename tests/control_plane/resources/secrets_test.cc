// These tests check that the commands and the server hide the same secrets of a resource.

#include "api/cli/adapter/run_secrets.h"
#include "api/cli/resources/resource_client.h"
#include "api/common/quoting.h"
#include "api/identity/base64.h"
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
  std::string ReadWithMasks(const std::string& path) {
    auto headers = plane::As(plane::kAlice);
    headers.push_back({"X-Halo-Mask", "true"});
    return a().Call({"GET", path, "", headers}).body;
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
  EXPECT_THAT(ReadWithMasks(path),
              AllOf(HasSubstr(R"("secrets":{"labels":{"db-password":"***"},)"
                              R"("spec":{"codes":{"door":{"0":"***"}},"pin":"***"}})"),
                    HasSubstr(R"("pin":"hush1")")));
}

TEST_P(HiddenSecretsTest, ARunKnowsTheSecretsOfItsInput) {
  Define();
  const api::JsonValue definition =
      api::ParseJson(a().Get("/api/v1/kinds/Vault").body).value.value_or(nullptr);
  const auto schema = api::cli::resources::SchemaIn(definition).value_or(nullptr);
  const auto schema_of = [&](const std::string& /*kind*/) { return schema.get(); };
  const std::string input = R"({"resource": {"kind": "Vault", "spec": {"pin": "first"}},
      "targets": {"next": [{"resource": {"kind": "Vault", "spec": {"pin": "second"}}}]},
      "report": {"data": {"url": "pg://ann:third@host", "size": "large"}}})";
  EXPECT_EQ(api::cli::adapter::MaskedOutput("first second third large",
                                            api::cli::adapter::SecretsOfRun(input, schema_of)),
            "*** *** *** large");
}

TEST_P(HiddenSecretsTest, ReportsHideTheSecretsOfPresentAndEarlierSpecs) {
  Define("required_adapters: [lock]");
  Apply(Vault("hush1"));
  Apply(Doc("Vault", "a", "spec: {image: plain, pin: hush2, codes: {door: ['482913', 'x7']}}"));
  const std::string path = kApi + ("vaults/" + IdOf("vault a"));
  a().Post(path + "/statuses", R"({"adapter": "lock", "observed_generation": 2,
      "data": {"old": "hush1", "run": ["mysql -phush2 plain"], "door": 482913, "short": "x7",
               "chip": "x75", "encoded": "aHVzaDI=", "users": {"hush2": 1}},
      "conditions": [{"type": "Applied", "status": "True"}, {"type": "Health", "status": "True"},
          {"type": "Available", "status": "False", "reason": "Bad-hush2",
           "message": "tried hush1 and hush2"}]})");
  const std::string data = R"("door":"***","encoded":"***","old":"***",)";
  EXPECT_THAT(Sh("halo get vaults --reports"),
              AllOf(HasSubstr("tried *** and ***"),
                    HasSubstr(R"({"chip":"x75",)" + data +
                              R"("run":["mysql -p*** plain"],"short":"***","users":"***"})")));
  for (const std::string goal : {"Reconciled", "Ready"}) {
    EXPECT_THAT(Sh("halo wait vault a --timeout 0 --for " + goal),
                AllOf(HasSubstr("tried *** and ***"), Not(HasSubstr("hush"))));
  }
  EXPECT_THAT(ReadWithMasks(path + "/statuses"),
              AllOf(HasSubstr(data), HasSubstr(R"("reason":"Bad-***")")));
  EXPECT_THAT(a().Get("/api/v1/streams/statuses/records").body,
              AllOf(HasSubstr("mysql -p*** plain"), Not(HasSubstr("hush"))));
  // Adapters pass values to each other through the reports.
  EXPECT_THAT(a().Get(path + "/statuses").body, Not(HasSubstr("***")));
  EXPECT_EQ(Json("get vault a --reports").At("/status/reports/0/data/old"), "hush1");
  EXPECT_THAT(Sh("halo get vaults --reports --show-secrets"), Not(HasSubstr("***")));
}

TEST_P(HiddenSecretsTest, AKindHidesTheValuesThatItGivesForSecrets) {
  Write("kind.yaml", R"(
kind: Vault
plural: vaults
schema:
  $schema: https://json-schema.org/draft/2020-12/schema
  $defs: {pin: {type: string, format: password}, unused: {format: password, default: hush1}}
  allOf: [{properties: {code: {examples: [hush1]}}}]
  properties:
    size: {default: plain1}
    code: {$ref: '#/$defs/pin', default: hush1}
    word: {format: password, default: hush1, enum: [hush1, hush2]}
    apiToken: {default: hush1}
    login: {default: {user: plain1, pin: hush1}, properties: {pin: {$ref: '#/$defs/pin'}}}
)");
  ASSERT_THAT(Sh("halo kinds apply -f kind.yaml"), StartsWith("0 "));
  Apply(Doc("Vault", "a"));
  const std::string change = "sed 's/1/2/g; s/2020-22/2020-12/' kind.yaml | halo kinds apply -f - ";
  EXPECT_THAT(Sh(change + "--dry-run"),
              AllOf(HasSubstr(R"(+ schema.properties.code.default: "***" (a secret differs))"),
                    HasSubstr(R"(spec.size goes from "plain1" to "plain2")"),
                    HasSubstr(R"(+ schema.properties.login.default.user: "plain2")"),
                    Not(HasSubstr("hush"))));
  EXPECT_THAT(Sh(change + "--dry-run -o json"), AllOf(HasSubstr("***"), Not(HasSubstr("hush"))));
  EXPECT_THAT(Sh(change + "--dry-run --show-secrets"), HasSubstr("hush2"));
  EXPECT_THAT(a().Get("/api/v1/streams/kinds/records").body,
              AllOf(HasSubstr("plain1"), Not(HasSubstr("hush"))));
  EXPECT_EQ(Sh("halo kinds get Vault -o yaml | halo kinds apply -f -"), "0 kind/Vault unchanged\n");
}

std::string MaskedForInput(const std::string& input, const std::string& output) {
  return api::cli::adapter::MaskedOutput(
      output,
      api::cli::adapter::SecretsOfRun(input, [](const std::string& /*kind*/) { return nullptr; }));
}

TEST(RunSecretsTest, ASecretIsHiddenAsGoAndPythonEscapeIt) {
  EXPECT_EQ(MaskedForInput(R"({"password": "hush&<1>é😀"})",
                           R"(go hush\u0026\u003c1\u003eé😀 py hush&<1>\u00e9\ud83d\ude00)"),
            "go *** py ***");
}

TEST(RunSecretsTest, WhatOnlyRefersToASecretIsShown) {
  const std::string input = R"({"secretRef": {"name": "orders", "kind": "Vault", "pwd": "hunter2"},
      "existingSecret": "prod", "tokenTTL": "3600s", "maxTokens": 4096, "password": 4711})";
  EXPECT_EQ(MaskedForInput(input, "orders Vault prod 3600s 4096 hunter2 4711"),
            "orders Vault prod 3600s 4096 *** ***");
}

TEST(RunSecretsTest, TheBase64OfASecretIsHidden) {
  const auto masked = [](const std::string& secret, const std::string& output) {
    return MaskedForInput(R"({"password": ")" + secret + R"("})", output);
  };
  EXPECT_EQ(masked("hunter2", "aHVudGVyMg== aHVudGVyMgo= aHVudGluZw=="), "*** *** aHVudGluZw==");
  EXPECT_EQ(masked("hunter2", "YWw6aHVudGVyMg== YW5uOmh1bnRlcjI= YW5uYTpodW50ZXIy"),
            "YWw6*** YW5uOm***I= YW5uYTp***");
  const std::string secret = std::string(50, 'x') + std::string(20, 'y');
  for (const std::size_t width : {64U, 76U}) {
    EXPECT_EQ(masked(secret, api::EncodeBase64(secret + "\n").insert(width, "\n  ")), "***\n  ***");
  }
}

TEST(RunSecretsTest, AllIsHiddenIfTheSearchWouldTakeTooLong) {
  std::vector<std::string> secrets(20'000);
  std::ranges::generate(secrets, [i = 0]() mutable { return "hush" + std::to_string(++i); });
  EXPECT_EQ(api::cli::adapter::MaskedOutput("short\n" + std::string(200'000, 'x'), secrets),
            "short\n***");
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
