// JsonFields reads the members of a JSON object strictly. One thread; never blocks.
//
// A missing or null member has its zero value, and unknown members are ignored. A member of another
// type is a fault. An object and those inside it share the first fault, so a caller reads all
// members and then asks once.
//
// In the body of a request, names match without regard to case, as in Go, and to `_` and `-`. Two
// spellings of one name are a fault.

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
  using NameList = std::initializer_list<std::string_view>;

  explicit JsonFields(std::string_view text);
  // Reads the body of a request to the control plane, whose faults are worded for its client. With
  // `allow_nul`, Text and Texts return a blank in the place of each NUL. A `\u` escape counts as
  // one byte, so that the limit does not depend on how a client writes its text.
  static JsonFields OfBody(std::string_view body, std::size_t max_bytes, bool allow_nul = false);

  // It is empty if nothing is wrong so far.
  const std::string& fault() const { return shared_->fault; }
  void Fail(const std::string& fault) const;
  // Words the fault of a body for its client. A body that is only too long is not called invalid.
  std::string Refusal() const;
  bool is_too_long() const { return shared_->is_too_long; }

  // The caller takes this object for a map, so from now on its names match exactly.
  std::vector<std::string> Names() const;
  // A client may add texts for its own use, such as `model`. Other values more likely mean
  // something.
  enum class ExtraTexts { kInclude, kIgnore };
  // Returns the names of the members that are not in the list and are not null.
  std::vector<std::string> Unknown(NameList known, ExtraTexts texts = ExtraTexts::kInclude) const;
  // Makes such a member a fault.
  void RefuseUnknown(NameList known, ExtraTexts texts = ExtraTexts::kInclude) const;
  // Describes an unknown member that is one typo away from a missing one, or returns an empty text.
  std::string FindMisspelling(NameList known) const;
  bool Has(std::string_view name) const { return !Value(name).is_null(); }
  const JsonValue& Value(std::string_view name) const;
  // Returns null unless the member is there and has that type.
  const JsonValue* Member(std::string_view name, boost::json::kind wanted) const;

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
  // `value` lies inside this object, under `name`.
  JsonFields Inner(const JsonValue& value, std::string_view name) const;
  std::vector<JsonFields> Objects(std::string_view name) const;

 private:
  struct Shared {
    JsonValue root;
    std::string fault;
    bool is_body = false;
    bool is_too_long = false;
  };

  JsonFields() = default;
  void Parse(std::string_view text, bool allow_nul);
  std::string TextOf(const JsonValue& value) const;
  bool Is(const JsonValue& value, boost::json::kind wanted, std::string_view name) const;

  std::shared_ptr<Shared> shared_ = std::make_shared<Shared>();
  const JsonObject* object_ = nullptr;
  mutable bool is_map_ = false;
};

}  // namespace api
