#include "api/common/json_fields.h"

#include <algorithm>

#include "api/common/nearest.h"
#include "api/common/text_file.h"
#include "engine/base/guard.h"
#include "engine/base/text.h"

namespace api {
namespace {

bool IsSpellingOf(std::string_view sent, std::string_view name) {
  for (const char c : sent) {
    if (!name.empty() && engine::LowerAscii(c) == engine::LowerAscii(name.front())) {
      name.remove_prefix(1);
    } else if (c != '_' && c != '-') {
      return false;
    }
  }
  return name.empty();
}

// Whether one letter is added, dropped or changed, or two are swapped. Short names are that close
// to unrelated ones, as `usd` is to `uid` and `at` to `iat`, so less counts for them.
bool IsTypoOf(const std::string& sent, const std::string& name) {
  if (name.size() < 3 || sent.size() > name.size() + 1 || name.size() > sent.size() + 1) {
    return false;
  }
  const std::size_t distance = EditDistance(sent, name);
  return distance == 1 ? name.size() > 4 || sent.size() != name.size()
                       : distance == 2 && std::ranges::is_permutation(sent, name);
}

bool FitsWithShortEscapes(std::string_view body, std::size_t max_bytes) {
  std::size_t bytes = 0;
  for (std::size_t at = 0; at < body.size() && bytes <= max_bytes; ++bytes) {
    at += body[at] != '\\' ? 1 : body.substr(at + 1).starts_with('u') ? 6 : 2;
  }
  return bytes <= max_bytes;
}

}  // namespace

using boost::json::kind;

JsonFields::JsonFields(std::string_view text) {
  Parse(text, /*allow_nul=*/true);
}

JsonFields JsonFields::OfBody(std::string_view body, std::size_t max_bytes, bool allow_nul) {
  JsonFields fields;
  fields.shared_->is_body = true;
  body.remove_prefix(body.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0);
  if (body.size() > max_bytes && !FitsWithShortEscapes(body, max_bytes)) {
    fields.shared_->is_too_long = true;
    fields.Fail("the body is over " + std::to_string(max_bytes) + " bytes");
  } else {
    fields.Parse(body, allow_nul);
  }
  return fields;
}

void JsonFields::Parse(std::string_view text, bool allow_nul) {
  JsonParse parsed = ParseJson(text, JsonNumbers::kNearest, allow_nul);
  if (!parsed.ok()) {
    Fail((shared_->is_body ? "" : "invalid JSON: ") + parsed.error.message);
  } else if (!parsed.value->is_object()) {
    Fail(shared_->is_body ? "expected an object" : "expected a JSON object");
  } else {
    shared_->root = *std::move(parsed.value);
    object_ = shared_->root.if_object();
  }
}

void JsonFields::Fail(const std::string& fault) const {
  if (shared_->fault.empty()) {
    shared_->fault = fault;
  }
}

std::string JsonFields::Refusal() const {
  return (is_too_long() ? "" : "invalid JSON: ") + fault();
}

bool JsonFields::Is(const JsonValue& value, kind wanted, std::string_view name) const {
  if (!value.is_null() && value.kind() != wanted) {
    const std::string shown = shared_->is_body ? std::string(name) : CanonicalJson(JsonValue(name));
    Fail(shown + " must be of type " + std::string(to_string(wanted)));
  }
  return value.kind() == wanted;
}

JsonFields JsonFields::Inner(const JsonValue& value, std::string_view name) const {
  JsonFields inner = *this;
  inner.is_map_ = false;
  inner.object_ = Is(value, kind::object, name) ? value.if_object() : nullptr;
  return inner;
}

std::vector<std::string> JsonFields::Names() const {
  is_map_ = true;
  std::vector<std::string> names;
  if (object_ != nullptr) {
    for (const auto& member : *object_) {
      names.emplace_back(member.key());
    }
  }
  return names;
}

std::vector<std::string> JsonFields::Unknown(NameList known, ExtraTexts texts) const {
  std::vector<std::string> names;
  if (object_ != nullptr) {
    for (const auto& member : *object_) {
      const auto is_it = [&](std::string_view name) { return IsSpellingOf(member.key(), name); };
      if (!member.value().is_null() && std::ranges::none_of(known, is_it) &&
          (texts == ExtraTexts::kInclude || !member.value().is_string())) {
        names.emplace_back(member.key());
      }
    }
  }
  return names;
}

void JsonFields::RefuseUnknown(NameList known, ExtraTexts texts) const {
  if (const auto names = Unknown(known, texts); !GUARD("body.unknown-member", names.empty())) {
    Fail(CanonicalJson(JsonValue(names.front())) + " is an unknown member");
  }
}

std::string JsonFields::FindMisspelling(NameList known) const {
  const std::vector<std::string> unknown = Unknown(known);
  for (const std::string_view name : known) {
    if (unknown.empty() || Has(name)) {
      continue;
    }
    const std::string meant = engine::LowerCase(name);
    for (const std::string& sent : unknown) {
      std::string letters = engine::LowerCase(sent);
      std::erase_if(letters, [](char c) { return c == '_' || c == '-'; });
      if (GUARD_AGAINST("body.misspelled-member", IsTypoOf(letters, meant))) {
        return CanonicalJson(JsonValue(sent)) + " is unknown, and " + std::string(name) +
               " is missing";
      }
    }
  }
  return "";
}

const JsonValue& JsonFields::Value(std::string_view name) const {
  static const JsonValue null;
  if (object_ == nullptr) {
    return null;
  }
  const JsonValue* value = object_->if_contains(name);
  if (GUARD_AGAINST("body.any-spelling", shared_->is_body && !is_map_)) {
    for (const auto& member : *object_) {
      if (&member.value() != value && IsSpellingOf(member.key(), name)) {
        Fail(value == nullptr ? "" : std::string(name) + " is given twice");
        value = &member.value();
      }
    }
  }
  return value == nullptr ? null : *value;
}

const JsonValue* JsonFields::Member(std::string_view name, kind wanted) const {
  const JsonValue& value = Value(name);
  return Is(value, wanted, name) ? &value : nullptr;
}

std::string JsonFields::TextOf(const JsonValue& value) const {
  std::string text(ViewOf(value));
  if (shared_->is_body) {
    std::ranges::replace(text, '\0', ' ');
  }
  return text;
}

std::string JsonFields::Text(std::string_view name) const {
  const JsonValue* value = Member(name, kind::string);
  return value == nullptr ? "" : TextOf(*value);
}

std::string JsonFields::RequiredText(std::string_view name) const {
  std::string text = Text(name);
  if (text.empty()) {
    Fail(std::string(name) + " is missing");
  }
  return text;
}

bool JsonFields::Bool(std::string_view name) const {
  return Is(Value(name), kind::bool_, name) && Value(name).get_bool();
}

std::int64_t JsonFields::Integer(std::string_view name) const {
  return Is(Value(name), kind::int64, name) ? Value(name).get_int64() : 0;
}

double JsonFields::Number(std::string_view name) const {
  const JsonValue& value = Value(name);
  return value.is_number() || Is(value, kind::double_, name) ? value.to_number<double>() : 0;
}

std::optional<engine::Timestamp> JsonFields::Time(std::string_view name) const {
  const std::string text = Text(name);
  if (text.empty() || text.starts_with("0001-")) {
    return std::nullopt;
  }
  const auto time = engine::ParseTimestamp(text);
  if (!time) {
    Fail(std::string(name) + " must be an RFC 3339 time");
  }
  return time;
}

std::vector<std::string> JsonFields::Texts(std::string_view name) const {
  std::vector<std::string> texts;
  if (Is(Value(name), kind::array, name)) {
    for (const JsonValue& item : Value(name).get_array()) {
      if (shared_->is_body && !item.is_string()) {
        Fail(std::string(name) + " must hold strings");
        break;
      }
      texts.push_back(Is(item, kind::string, name) ? TextOf(item) : "");
    }
  }
  return texts;
}

std::map<std::string, std::string> JsonFields::TextMap(std::string_view name) const {
  const JsonFields object = Object(name);
  std::map<std::string, std::string> texts;
  for (const std::string& key : object.Names()) {
    texts[key] = object.Text(key);
  }
  return texts;
}

std::vector<JsonFields> JsonFields::Objects(std::string_view name) const {
  std::vector<JsonFields> objects;
  if (Is(Value(name), kind::array, name)) {
    for (const JsonValue& item : Value(name).get_array()) {
      objects.push_back(Inner(item, name));
    }
  }
  return objects;
}

}  // namespace api
