#include "api/common/json_fields.h"

namespace api {

using boost::json::kind;

JsonFields::JsonFields(std::string_view text) : shared_(std::make_shared<Shared>()) {
  JsonParse parsed = ParseJson(text, JsonNumbers::kNearest, /*allow_nul=*/true);
  if (parsed.ok() && parsed.value->is_object()) {
    shared_->root = *std::move(parsed.value);
    object_ = shared_->root.if_object();
  } else {
    Fail(parsed.ok() ? "expected a JSON object" : "invalid JSON: " + parsed.error.message);
  }
}

void JsonFields::Fail(const std::string& fault) const {
  if (shared_->fault.empty()) {
    shared_->fault = fault;
  }
}

bool JsonFields::Is(const JsonValue& value, kind wanted, std::string_view name) const {
  if (!value.is_null() && value.kind() != wanted) {
    Fail(CanonicalJson(JsonValue(name)) + " must be of type " + std::string(to_string(wanted)));
  }
  return value.kind() == wanted;
}

JsonFields JsonFields::Inner(const JsonValue& value, std::string_view name) const {
  JsonFields inner = *this;
  inner.object_ = Is(value, kind::object, name) ? value.if_object() : nullptr;
  return inner;
}

std::vector<std::string> JsonFields::Names() const {
  std::vector<std::string> names;
  if (object_ != nullptr) {
    for (const auto& member : *object_) {
      names.emplace_back(member.key());
    }
  }
  return names;
}

const JsonValue& JsonFields::Value(std::string_view name) const {
  static const JsonValue null;
  const JsonValue* value = object_ == nullptr ? nullptr : object_->if_contains(name);
  return value == nullptr ? null : *value;
}

std::string JsonFields::Text(std::string_view name) const {
  const JsonValue& value = Value(name);
  return std::string(Is(value, kind::string, name) ? ViewOf(value) : "");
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
      texts.emplace_back(Is(item, kind::string, name) ? ViewOf(item) : "");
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
