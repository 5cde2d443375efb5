#include "api/cli/resources/masking.h"

#include <re2/re2.h>

#include "api/common/json_path.h"
#include "engine/base/guard.h"

namespace api::cli::resources {

bool IsSecretMember(const JsonValue* mapping, std::string_view key,
                    const schemas::SensitiveWords& words) {
  return schemas::IsSensitive(key, words) ||
         (mapping != nullptr && key == "value" &&
          (schemas::IsSensitive(TextAt(*mapping, "name"), words) ||
           schemas::IsSensitive(TextAt(*mapping, "key"), words)));
}

std::string MaskedText(std::string text, const schemas::SensitiveWords& words) {
  static const RE2 url_password(R"((://[^\s/:]*:)[^\s/]+@)");
  // A generated password often has a slash that nobody escaped. Digits before a slash are a port.
  static const RE2 url_password_with_slash(
      R"((://[^\s/:@\[]*:)(?:[^\s/@]*[^\s/@\d]\d*)?/[^\s@]*@)");
  static const RE2 password_setting(R"((?i)(password=)('[^']*'|"[^"]*"|\S+))");
  if (!words.empty()) {
    RE2::GlobalReplace(&text, url_password, R"(\1***@)");
    if (!GUARD("cli.mask-slash", false)) {
      RE2::GlobalReplace(&text, url_password_with_slash, R"(\1***@)");
    }
    RE2::GlobalReplace(&text, password_setting, R"(\1***)");
  }
  return text;
}

JsonValue Masked(JsonValue value, const schemas::SensitiveWords& words) {
  if (GUARD("cli.mask-differences", words.empty())) {
    return value;
  }
  if (value.is_string()) {
    value = MaskedText(TextAt(value, ""), words);
  } else if (value.is_array()) {
    for (JsonValue& item : value.get_array()) {
      item = Masked(std::move(item), words);
    }
  } else if (value.is_object()) {
    JsonObject masked;
    for (const auto& member : value.get_object()) {
      masked[member.key()] = IsSecretMember(&value, member.key(), words)
                                 ? JsonValue(kMaskedValue)
                                 : Masked(member.value(), words);
    }
    value = std::move(masked);
  }
  return value;
}

}  // namespace api::cli::resources
