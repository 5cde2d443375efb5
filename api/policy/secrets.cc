#include "api/policy/secrets.h"

#include <string>

#include <re2/re2.h>

namespace api::policy {
namespace {

enum class Masking { kNone, kSuspicious, kAll };

Masking MaskingBelow(const std::string& key, Masking above) {
  static const RE2 secret_key("(?i)(secret|passw(or)?d|token|credentials?|authorization|key)$");
  if (above == Masking::kNone) {
    if (key == "env" || key == "headers") {
      return Masking::kAll;
    }
    return key == "overrides" ? Masking::kSuspicious : above;
  }
  return RE2::PartialMatch(key, secret_key) ? Masking::kAll : above;
}

void Mask(Masking masking, JsonValue& value) {
  if (value.is_object()) {
    for (auto& member : value.get_object()) {
      // A label or an attribute may be called `env` too.
      if (masking != Masking::kNone || member.value().is_structured()) {
        Mask(MaskingBelow(member.key(), masking), member.value());
      }
    }
  } else if (value.is_array()) {
    for (JsonValue& element : value.get_array()) {
      Mask(masking, element);
    }
  } else if (value.is_string() && masking != Masking::kNone &&
             (masking == Masking::kAll || LooksSecret(ViewOf(value)))) {
    value = "***";
  }
}

}  // namespace

bool LooksSecret(std::string_view text) {
  static const RE2 secret(
      R"(\b(sk-|[sr]k_(live|test)_|gh[pousr]_|github_pat_|glpat-|xox[a-z]-|AKIA|ASIA|AIza)[\w-]{4})"
      R"(|\beyJ[\w-]+\.[\w-]+|PRIVATE KEY-----|(?i:\bbearer) +[^\s$]|\bBasic [\w+/=]{12})"
      R"(|://[^\s/:@]*:[^\s/@$]+@|(?i:token|secret|password|key)=[^\s$]|[[:alnum:]+]{32})");
  return RE2::PartialMatch(std::string(text), secret);
}

JsonValue MaskedProfile(JsonValue profile) {
  Mask(Masking::kNone, profile);
  return profile;
}

}  // namespace api::policy
