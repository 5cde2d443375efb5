// JsonFields reads the members of a stored JSON object. One thread; never blocks.
//
// A missing or null member has its zero value, and unknown members are ignored. A member of another
// type is a fault. An object and those inside it share the first fault, so a caller reads all
// members and then asks once.

#pragma once

#include <map>
#include <memory>

#include "api/common/json.h"
#include "engine/base/clock.h"

namespace api {

// Makes an object of pairs of names and values.
JsonObject JsonObjectOf(const auto& pairs) {
  JsonObject object;
  for (const auto& [name, value] : pairs) {
    object[name] = value;
  }
  return object;
}

class JsonFields {
 public:
  explicit JsonFields(std::string_view text);

  // It is empty if nothing is wrong so far.
  const std::string& fault() const { return shared_->fault; }
  void Fail(const std::string& fault) const;

  std::vector<std::string> Names() const;
  bool Has(std::string_view name) const { return !Value(name).is_null(); }
  const JsonValue& Value(std::string_view name) const;

  std::string Text(std::string_view name) const;
  // An empty text is a fault.
  std::string RequiredText(std::string_view name) const;
  bool Bool(std::string_view name) const;
  std::int64_t Integer(std::string_view name) const;
  double Number(std::string_view name) const;
  // A time in the year 1 counts as missing.
  std::optional<engine::Timestamp> Time(std::string_view name) const;
  std::vector<std::string> Texts(std::string_view name) const;
  std::map<std::string, std::string> TextMap(std::string_view name) const;
  JsonFields Object(std::string_view name) const { return Inner(Value(name), name); }
  std::vector<JsonFields> Objects(std::string_view name) const;

 private:
  struct Shared {
    JsonValue root;
    std::string fault;
  };

  bool Is(const JsonValue& value, boost::json::kind wanted, std::string_view name) const;
  JsonFields Inner(const JsonValue& value, std::string_view name) const;

  std::shared_ptr<Shared> shared_;
  const JsonObject* object_ = nullptr;
};

}  // namespace api
