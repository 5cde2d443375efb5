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
  static const RE2 password_setting(R"((?i)(password=)('[^']*'|"[^"]*"|\S+))");
  if (!words.empty()) {
    RE2::GlobalReplace(&text, url_password, R"(\1***@)");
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
