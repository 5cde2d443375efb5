#include "api/main/entities.h"

#include <algorithm>
#include <string>
#include <string_view>

#include <absl/strings/str_format.h>

#include "api/main/yaml_reader.h"
#include "api/spec_schema/kind_fields.h"
#include "engine/base/status_macros.h"

namespace api {
namespace {

// YamlFields lets ReadKindFields read a mapping of the configuration file, whose values may have
// any of YAML's spellings. A missing member has its zero value. The first fault goes into `fault`.
class YamlFields {
 public:
  YamlFields(const YamlValue* map, std::string path, absl::Status& fault)
      : path_(std::move(path)), fault_(&fault) {
    members_ = Read(map, YamlMembers);
  }

  // The fault has the line of the member that was read last.
  void Fail(const std::string& fault) const { fault_->Update(AtLine(last_, fault)); }
  void RefuseUnknown(std::initializer_list<std::string_view> known) const {
    for (const auto& [key, value] : members_) {
      if (std::ranges::find(known, key) == known.end()) {
        fault_->Update(AtLine(value, absl::StrFormat("unknown key %s.%s", path_, key)));
      }
    }
  }

  bool Has(std::string_view name) const { return Find(name) != nullptr; }
  std::string Text(std::string_view name) const { return Read(Find(name), YamlText); }
  int Integer(std::string_view name) const { return Read(Find(name), YamlNumber); }
  bool Bool(std::string_view name) const {
    return Read(Find(name), [name](const YamlValue& node) { return YamlBool(node, name); });
  }
  std::vector<std::string> Texts(std::string_view name) const {
    std::vector<std::string> texts;
    for (const YamlValue& item : Items(name)) {
      texts.push_back(Read(&item, YamlText));
    }
    return texts;
  }
  YamlFields Object(std::string_view name) const {
    return {Find(name), absl::StrFormat("%s.%s", path_, name), *fault_};
  }
  std::vector<YamlFields> Objects(std::string_view name) const {
    std::vector<YamlFields> objects;
    for (const YamlValue& item : Items(name)) {
      objects.emplace_back(&item, absl::StrFormat("%s.%s[]", path_, name), *fault_);
    }
    return objects;
  }

 private:
  using Member = std::pair<std::string, YamlValue>;

  const YamlValue* Find(std::string_view name) const {
    const auto member = std::ranges::find(members_, name, &Member::first);
    if (member == members_.end()) {
      return nullptr;
    }
    last_ = member->second;
    return &member->second;
  }

  template <class Reader>
  auto Read(const YamlValue* node, const Reader& read) const ->
      typename decltype(read(*node))::value_type {
    if (node == nullptr) {
      return {};
    }
    const auto value = read(*node);
    fault_->Update(value.status());
    return value.value_or(typename decltype(value)::value_type());
  }

  // Null is an empty list.
  std::span<const YamlValue> Items(std::string_view name) const {
    const YamlValue* list = Find(name);
    if (list != nullptr && !list->is_null() && !list->is_list()) {
      Fail(absl::StrFormat("%s must be a list", name));
    }
    return list == nullptr ? std::span<const YamlValue>() : list->children();
  }

  std::string path_;
  absl::Status* fault_;
  std::vector<Member> members_;
  mutable YamlValue last_;
};

}  // namespace

absl::StatusOr<std::vector<projections::EntityDescriptor>> ReadEntities(const YamlValue& node) {
  if (!node.is_list()) {
    return AtLine(node, "entities must be a list");
  }
  std::vector<projections::EntityDescriptor> entities;
  for (const YamlValue& item : node.children()) {
    absl::Status fault;
    entities.push_back(ReadKindFields(YamlFields(&item, "entities[]", fault)));
    RETURN_IF_ERROR(fault);
  }
  return entities;
}

}  // namespace api
