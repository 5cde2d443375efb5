#include "schemas/mask.h"

#include <algorithm>

#include "engine/base/guard.h"
#include "engine/base/log_format.h"
#include "engine/base/text.h"

namespace schemas {
namespace {

// Takes a whole string, or one other character, off the front. REQUIRES: `json` is not empty.
std::string_view TakeJsonToken(std::string_view& json) {
  std::size_t end = 1;
  if (json.front() == '"') {
    while (end < json.size() && json[end] != '"') {
      end += json[end] == '\\' ? 2U : 1U;
    }
    ++end;
  }
  const std::string_view token = json.substr(0, end);
  json.remove_prefix(token.size());
  return token;
}

void SkipMemberValue(std::string_view& json) {
  int depth = 0;
  while (!json.empty() && (depth > 0 || (json.front() != ',' && json.front() != '}'))) {
    const char first = TakeJsonToken(json).front();
    depth += first == '{' || first == '[' ? 1 : 0;
    depth -= first == '}' || first == ']' ? 1 : 0;
  }
}

}  // namespace

SensitiveWords ParseSensitiveWords(std::string_view list) {
  SensitiveWords words;
  while (!list.empty()) {
    const std::size_t comma = std::min(list.find(','), list.size());
    words.push_back(engine::LowerCase(std::string(engine::Trim(list.substr(0, comma)))));
    list.remove_prefix(std::min(comma + 1, list.size()));
  }
  std::erase(words, "");
  return words;
}

bool IsSensitive(std::string_view name, const SensitiveWords& words) {
  static const SensitiveWords keys = ParseSensitiveWords(
      "apikey,privatekey,accesskey,accountkey,sshkey,signingkey,encryptionkey,"
      "passphrase,kubeconfig");
  if (words.empty()) {
    return false;
  }
  std::string joined(name);
  std::erase_if(joined, [](char c) { return c == '_' || c == '-'; });
  return engine::ContainsWord(name, words) ||
         GUARD_AGAINST("schemas.key-names", engine::ContainsWord(joined, keys));
}

std::string MaskJson(std::string_view json, const SensitiveWords& words) {
  std::string masked;
  masked.reserve(json.size());
  while (!json.empty()) {
    const std::string_view token = TakeJsonToken(json);
    masked += token;
    if (json.starts_with(':') && GUARD_AGAINST("schemas.sensitive", IsSensitive(token, words))) {
      SkipMemberValue(json);
      masked.append(":").append(kMaskedValue);
    }
  }
  return masked;
}

}  // namespace schemas
