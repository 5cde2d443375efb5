#include "api/spec_schema/spec_secrets.h"

#include <absl/strings/str_format.h>
#include <unicode/unistr.h>

#include "api/common/quoting.h"
#include "api/identity/base64.h"
#include "api/spec_schema/passwords.h"
#include "schemas/text_mask.h"

namespace api {
namespace {

void AddBase64Forms(const std::string& secret, std::vector<std::string>& forms) {
  // `echo` adds a line feed. `openssl` wraps its lines at the first width, and `base64` at the
  // second.
  for (const std::string& encoded : {EncodeBase64(secret), EncodeBase64(secret + "\n")}) {
    for (const std::size_t width : {64U, 76U}) {
      for (std::size_t at = 0; at < encoded.size(); at += width) {
        forms.push_back(encoded.substr(at, width));
      }
    }
  }
  // Within a longer text, such as `user:password`, a secret begins at one of the three bytes of a
  // group. These are the characters that depend on nothing but the secret.
  for (std::size_t offset = 0; offset < 3; ++offset) {
    const std::size_t begin = (8 * offset + 5) / 6;
    const std::size_t end = 8 * (offset + secret.size()) / 6;
    forms.push_back(EncodeBase64(std::string(offset, ' ') + secret).substr(begin, end - begin));
  }
}

// Go also escapes three characters for HTML, and Python everything beyond ASCII.
void AddJsonForms(const std::string& secret, std::vector<std::string>& forms) {
  const std::string quoted = CanonicalJson(JsonValue(secret));
  const std::string text = quoted.substr(1, quoted.size() - 2);
  forms.push_back(Substitute(text, {{"&", R"(\u0026)"}, {"<", R"(\u003c)"}, {">", R"(\u003e)"}}));
  const icu::UnicodeString units = icu::UnicodeString::fromUTF8(text);
  std::string& ascii = forms.emplace_back();
  for (std::int32_t at = 0; at < units.length(); ++at) {
    const int unit = units[at];
    ascii += unit < 0x80 ? absl::StrFormat("%c", unit) : absl::StrFormat(R"(\u%04x)", unit);
  }
}

}  // namespace

SecretValues SecretsOfSpec(const SpecSchema* schema, const JsonValue& spec,
                           const schemas::SensitiveWords& words) {
  const std::vector<std::string> found = schemas::SecretsIn(spec, words, PasswordsIn(schema, spec));
  return {found.begin(), found.end()};
}

bool MayHaveEarlierSecrets(const SpecSchema* schema, std::int64_t generation,
                           const SecretValues& present) {
  return generation > 1 && (!present.empty() || HasPasswords(schema));
}

std::vector<std::string> WithEncodings(const SecretValues& secrets) {
  std::vector<std::string> forms(secrets.begin(), secrets.end());
  for (const std::string& secret : secrets) {
    forms.push_back(PercentEncode(secret, "-_.~"));
    forms.push_back(Substitute(secret, {{"'", R"('\'')"}}));
    AddJsonForms(secret, forms);
    // A shell drops the line feeds at the end of a value.
    const std::string trimmed = secret.substr(0, secret.find_last_not_of('\n') + 1);
    if (trimmed.size() >= schemas::kShortestKnownValue) {
      AddBase64Forms(trimmed, forms);
    }
  }
  return forms;
}

}  // namespace api
