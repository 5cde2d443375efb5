#include "api/cli/adapter/run_secrets.h"

#include <cstring>

#include <re2/re2.h>
#include <unistd.h>

#include "api/cli/core/terminal.h"
#include "api/cli/resources/resource_client.h"
#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "api/spec_schema/passwords.h"
#include "api/spec_schema/spec_secrets.h"
#include "schemas/text_mask.h"

namespace api::cli::adapter {
namespace {

constexpr engine::Duration kSchemaLifetime = std::chrono::minutes(1);

// A variable such as PWD or KUBECONFIG has the path of a file, which is no secret.
std::vector<std::string> SecretsOfEnvironment() {
  JsonObject variables;
  for (char** next = environ; *next != nullptr; ++next) {
    const char* equals = std::strchr(*next, '=');
    if (equals != nullptr && (equals[1] != '/' || access(equals + 1, F_OK) != 0)) {
      variables[std::string_view(*next, equals - *next)] = equals + 1;
    }
  }
  return schemas::SecretsIn(variables, MaskFlags().words());
}

}  // namespace

std::vector<std::string> RunSecrets::Of(const std::string& input, const ReadJson& read) {
  static const std::vector<std::string> of_environment = SecretsOfEnvironment();
  const JsonValue value =
      ParseJson(input, JsonNumbers::kNearest, /*allow_nul=*/true).value.value_or(nullptr);
  const std::vector<std::string> of_input =
      schemas::SecretsIn(value, MaskFlags().words(), PasswordsWithin(value, read));
  SecretValues secrets(of_input.begin(), of_input.end());
  secrets.insert(of_environment.begin(), of_environment.end());
  return WithEncodings(secrets);
}

JsonValue RunSecrets::PasswordsWithin(const JsonValue& value, const ReadJson& read) {
  if (const std::string kind = TextAt(value, "kind");
      !kind.empty() && !MapAt(value, "spec").empty()) {
    KeptSchema& kept = schemas_[kind];
    if (kept.expiry.HasPassed()) {
      // The last known schema outlasts an outage.
      kept.schema =
          resources::SchemaIn(read("/api/v1/kinds/" + PercentEncode(kind))).value_or(kept.schema);
      kept.expiry = engine::Deadline::After(kSchemaLifetime);
    }
    JsonObject mask;
    mask["spec"] = PasswordsIn(kept.schema.get(), ValueAt(value, "spec"));
    return mask;
  }
  JsonObject mask;
  for (const auto& member : MapAt(value, "")) {
    if (member.key() != "data") {
      mask[member.key()] = PasswordsWithin(member.value(), read);
    }
  }
  const JsonArray& items = ListAt(value, "");
  for (std::size_t i = 0; i < items.size(); ++i) {
    mask[std::to_string(i)] = PasswordsWithin(items[i], read);
  }
  return mask;
}

std::string PlainText(std::string written) {
  static const RE2 sequence(R"(\x1b\[[0-?]*[ -/]*[@-~])", RE2::Latin1);
  RE2::GlobalReplace(&written, sequence, "");
  return PrintableLines(written);
}

std::string MaskedOutput(const std::string& written, const std::vector<std::string>& secrets) {
  const std::string plain = PlainText(written);
  schemas::TextMask mask(MaskFlags().words(), secrets);
  const JsonParse json = ParseJson(plain, JsonNumbers::kExact);
  return mask.Text(
      json.value ? CanonicalJson(schemas::Masked(*json.value, schemas::MaskOf(*json.value, mask)))
                 : plain);
}

}  // namespace api::cli::adapter
