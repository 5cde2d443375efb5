#include "schemas/mask.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <utility>

#include "engine/base/guard.h"
#include "engine/base/json/access.h"
#include "engine/base/json/canonical.h"
#include "engine/base/log_format.h"
#include "engine/base/text.h"
#include "schemas/text_mask.h"

namespace schemas {
namespace {

// Calls `visit` with the key and the value of each member, or the index and each item.
template <class Value>
void ForEachPart(Value& value, const auto& visit) {
  if (auto* object = value.if_object()) {
    for (auto& member : *object) {
      visit(std::string_view(member.key()), member.value());
    }
  } else if (auto* list = value.if_array()) {
    for (std::size_t i = 0; i < list->size(); ++i) {
      visit(std::to_string(i), (*list)[i]);
    }
  }
}

// Whether a field only says where a secret is, or how long it lasts, as `secretRef` and `tokenTTL`
// do. Its value is an ordinary word or number elsewhere.
bool DescribesSecret(std::string_view key, const engine::JsonValue& value) {
  const std::string name = engine::LowerCase(std::string(key));
  return (value.is_number() && !IsPasswordName(name)) || name.starts_with("existing") ||
         std::ranges::any_of(std::array{"ref", "refs", "name", "names", "namespace", "ttl"},
                             [&name](const char* ending) { return name.ends_with(ending); });
}

class SecretFinder {
 public:
  explicit SecretFinder(TextMask& texts) : words_(texts.words()), texts_(texts) {}

  engine::JsonValue MaskOf(const engine::JsonValue& value, const engine::JsonValue& passwords) {
    if (passwords.is_string() || IsKnownSecret(value)) {
      return kHidden;
    }
    if (value.is_string()) {
      const std::string shown = texts_.Text(engine::ViewOf(value));
      return shown == engine::ViewOf(value) ? engine::JsonValue() : engine::JsonValue(shown);
    }
    engine::JsonObject mask;
    bool follows_flag = false;
    ForEachPart(value, [&](std::string_view key, const engine::JsonValue& part) {
      if (value.is_object()
              ? GUARD_AGAINST("schemas.sensitive", IsSecretMember(value.get_object(), key, words_))
              : std::exchange(follows_flag, IsSecretFlag(part)) && !follows_flag) {
        mask[key] = kHidden;
      } else if (engine::JsonValue inner = MaskOf(part, MaskAt(passwords, key)); !inner.is_null()) {
        mask[key] = std::move(inner);
      }
    });
    return mask.empty() ? engine::JsonValue() : engine::JsonValue(std::move(mask));
  }

  void AddSecrets(const engine::JsonValue& value, const engine::JsonValue& mask,
                  const engine::JsonValue& passwords, std::vector<std::string>& secrets) {
    if (value.is_string() && mask.is_string()) {
      if (mask == kHidden) {
        secrets.emplace_back(engine::ViewOf(value));
      }
      std::ranges::move(texts_.SecretsIn(engine::ViewOf(value)), std::back_inserter(secrets));
    } else if (value.is_number() && mask.is_string()) {
      if (std::string digits = engine::CanonicalJson(value); digits.size() >= kShortestKnownValue) {
        secrets.push_back(std::move(digits));
      }
    } else if (!mask.is_null()) {
      ForEachPart(value, [&](std::string_view key, const engine::JsonValue& part) {
        const engine::JsonValue& declared = MaskAt(passwords, key);
        if (value.is_object() && MaskAt(mask, key).is_string() && DescribesSecret(key, part)) {
          AddSecrets(part, MaskOf(part, declared), declared, secrets);
        } else {
          AddSecrets(part, MaskAt(mask, key), declared, secrets);
        }
      });
    }
  }

 private:
  // A mask cannot replace a key, so it hides the object that has a secret for one.
  bool IsKnownSecret(const engine::JsonValue& value) const {
    const auto is_long_value = [this](std::string_view text) {
      return text.size() >= kShortestKnownValue && texts_.IsValue(text);
    };
    if (value.is_object()) {
      return std::ranges::any_of(value.get_object(),
                                 [&](const auto& member) { return is_long_value(member.key()); });
    }
    if (value.is_number()) {
      return is_long_value(engine::CanonicalJson(value));
    }
    return value.is_string() && texts_.IsValue(engine::ViewOf(value));
  }

  // In a list of arguments, the next item is the value of such a flag.
  bool IsSecretFlag(const engine::JsonValue& item) const {
    const std::string_view text = item.is_string() ? engine::ViewOf(item) : "";
    return text.starts_with('-') && text.find_first_of("= ") == std::string_view::npos &&
           IsSensitive(text, words_);
  }

  const SensitiveWords& words_;
  TextMask& texts_;
};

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

bool IsPasswordName(std::string_view name) {
  const std::string lower = engine::LowerCase(std::string(name));
  return lower.ends_with("_pass") || lower.ends_with("-pass") ||
         std::ranges::any_of(
             std::array{"password", "passwd", "passphrase", "pwd"},
             [&](const char* word) { return lower.find(word) != std::string::npos; });
}

bool IsSensitive(std::string_view name, const SensitiveWords& words) {
  static const SensitiveWords keys = ParseSensitiveWords(
      "apikey,privatekey,accesskey,accountkey,sshkey,signingkey,encryptionkey,"
      "passphrase,kubeconfig,credential");
  if (words.empty()) {
    return false;
  }
  std::string joined(name);
  std::erase_if(joined, [](char c) { return c == '_' || c == '-'; });
  return engine::ContainsWord(name, words) || IsPasswordName(name) ||
         GUARD_AGAINST("schemas.key-names", engine::ContainsWord(joined, keys));
}

bool IsSecretMember(const engine::JsonObject& object, std::string_view key,
                    const SensitiveWords& words) {
  return IsSensitive(key, words) ||
         (key == "value" && (IsSensitive(engine::TextIn(object, "name"), words) ||
                             IsSensitive(engine::TextIn(object, "key"), words)));
}

engine::JsonValue MaskOf(const engine::JsonValue& value, const SensitiveWords& words,
                         const engine::JsonValue& passwords) {
  TextMask texts(words);
  return MaskOf(value, texts, passwords);
}

engine::JsonValue MaskOf(const engine::JsonValue& value, TextMask& texts,
                         const engine::JsonValue& passwords) {
  return texts.words().empty() ? engine::JsonValue() : SecretFinder(texts).MaskOf(value, passwords);
}

const engine::JsonValue& MaskAt(const engine::JsonValue& mask, std::string_view key) {
  static const engine::JsonValue none;
  static const engine::JsonValue whole = kHidden;
  if (!mask.is_object()) {
    return mask.is_null() ? none : whole;
  }
  const engine::JsonValue* inner = mask.get_object().if_contains(key);
  return inner == nullptr ? none : *inner;
}

engine::JsonValue Masked(engine::JsonValue value, const engine::JsonValue& mask) {
  if (mask.is_string()) {
    return mask;
  }
  if (mask.is_object()) {
    ForEachPart(value, [&](std::string_view key, engine::JsonValue& part) {
      part = Masked(std::move(part), MaskAt(mask, key));
    });
  }
  return value;
}

std::vector<std::string> SecretsIn(const engine::JsonValue& value, const SensitiveWords& words,
                                   const engine::JsonValue& passwords) {
  std::vector<std::string> secrets;
  TextMask texts(words);
  SecretFinder(texts).AddSecrets(value, MaskOf(value, texts, passwords), passwords, secrets);
  return secrets;
}

std::string MaskJson(std::string_view json, const SensitiveWords& words,
                     const engine::JsonValue& passwords) {
  TextMask texts(words);
  return MaskJson(json, texts, passwords);
}

std::string MaskJson(std::string_view json, TextMask& texts, const engine::JsonValue& passwords) {
  if (texts.words().empty() || json.empty()) {
    return std::string(json);
  }
  engine::JsonParse parsed =
      engine::ParseJson(json, engine::JsonNumbers::kExact, /*allow_nul=*/true);
  if (!parsed.value) {
    return engine::CanonicalJson(kHidden);
  }
  const engine::JsonValue mask = MaskOf(*parsed.value, texts, passwords);
  return mask.is_null() ? std::string(json)
                        : engine::CanonicalJson(Masked(*std::move(parsed.value), mask));
}

}  // namespace schemas
