#include "api/spec_schema/spec_secrets.h"

#include <gmock/gmock.h>

#include "tests/api/spec_schema/testing.h"

namespace api::spec_secret_cases {
namespace {

using schema_test::Json;

TEST(SpecSecretsTest, ADeclaredPasswordCountsWhateverItsFieldLooksLike) {
  const JsonValue spec = Json(R"({"pin": 4711, "secretName": "orders", "token": "t0ken",
      "vaultRef": "open sesame", "url": "pg://ann:hunter2@db", "size": 2048})");
  const schemas::SensitiveWords words = {"secret", "token"};
  EXPECT_THAT(SecretsOfSpec(nullptr, spec, words), testing::ElementsAre("hunter2", "t0ken"));
  const auto schema = SpecSchema::Compile(Json(R"({"properties": {
      "pin": {"format": "password"}, "vaultRef": {"format": "password"}}})"),
                                          true)
                          .value();
  EXPECT_THAT(SecretsOfSpec(schema.get(), spec, words),
              testing::ElementsAre("4711", "hunter2", "open sesame", "t0ken"));
}

}  // namespace
}  // namespace api::spec_secret_cases
