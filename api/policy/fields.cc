#include "api/policy/fields.h"

#include <absl/strings/str_format.h>

namespace api::policy {

const Field* Field::Member(std::string_view member) const {
  for (const Field& field : members()) {
    if (field.name == member) {
      return &field;
    }
  }
  return nullptr;
}

Field Field::Entry(std::string_view key) const {
  const Field* expected = Expected();
  const bool keeps_name =
      type != Type::kAny || (expected != nullptr && expected->shape == Shape::kMap);
  return Element().With(&Field::name, keeps_name ? name : key);
}

std::string Field::MemberNames() const {
  std::string names;
  for (const Field& member : members()) {
    names.append(names.empty() ? "" : ", ").append(member.name);
  }
  return names;
}

std::string_view Field::Actor(std::string_view outer) const {
  if (Has(kForDevices)) {
    return "devices";
  }
  if (Has(kForGateways)) {
    return "gateways";
  }
  return Has(kForOthers) ? "other tools" : outer;
}

bool IsOneOf(std::string_view word, std::string_view words) {
  return word.find(',') == std::string_view::npos &&
         absl::StrFormat(", %s,", words).find(absl::StrFormat(", %s,", word)) != std::string::npos;
}

}  // namespace api::policy
