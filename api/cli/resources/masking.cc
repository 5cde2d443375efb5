#include "api/cli/resources/masking.h"

#include <algorithm>

#include "api/cli/resources/passwords.h"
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
  if (words.empty()) {
    return text;
  }
  std::vector<PasswordSpan> spans = FindPasswords(text);
  std::ranges::sort(spans, {}, &PasswordSpan::begin);
  std::string masked;
  std::size_t done = 0;
  for (const PasswordSpan& span : spans) {
    if (span.begin > done) {
      masked.append(text, done, span.begin - done).append(kMaskedValue);
    }
    done = std::max(done, span.end);
  }
  return masked.append(text, done);
}

std::size_t MoveCutPastPassword(const std::string& text, std::size_t cut) {
  std::vector<PasswordSpan> spans = FindPasswords(text);
  std::ranges::sort(spans, {}, &PasswordSpan::marker);
  for (const PasswordSpan& span : spans) {
    if (span.marker < cut) {
      cut = std::max(cut, span.end);
    }
  }
  return cut;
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
