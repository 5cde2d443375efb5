#include "api/main/entities.h"

#include <map>
#include <string>
#include <string_view>

#include <absl/strings/str_format.h>

#include "api/http/request.h"
#include "api/main/yaml_reader.h"
#include "api/spec_schema/kind_definition.h"
#include "engine/base/status_macros.h"

namespace api {
namespace {

using projections::ConditionRule;
using projections::EntityDescriptor;
using projections::ReferenceDescriptor;

absl::Status UnknownKey(const YamlValue& node, std::string_view where, std::string_view key) {
  return AtLine(node, absl::StrFormat("unknown key %s.%s", where, key));
}

absl::StatusOr<projections::OnParentDelete> PolicyOf(const YamlValue& node) {
  ASSIGN_OR_RETURN(const std::string text, YamlText(node));
  if (EqualsIgnoreCase(text, "restrict")) {
    return projections::OnParentDelete::kRestrict;
  }
  if (EqualsIgnoreCase(text, "cascade")) {
    return projections::OnParentDelete::kCascade;
  }
  return AtLine(node, "on_parent_delete must be restrict or cascade");
}

absl::StatusOr<ReferenceDescriptor> ReferenceOf(const YamlValue& node) {
  ReferenceDescriptor reference;
  const std::map<std::string_view, std::string*> texts = {{"ref_type", &reference.ref_type},
                                                          {"target_kind", &reference.target_kind}};
  const std::map<std::string_view, int*> numbers = {{"min", &reference.min},
                                                    {"max", &reference.max}};
  ASSIGN_OR_RETURN(const auto members, YamlMembers(node));
  for (const auto& [key, value] : members) {
    if (const auto text = texts.find(key); text != texts.end()) {
      ASSIGN_OR_RETURN(*text->second, YamlText(value));
    } else if (const auto number = numbers.find(key); number != numbers.end()) {
      ASSIGN_OR_RETURN(*number->second, YamlNumber(value));
    } else {
      return UnknownKey(value, "entities[].references[]", key);
    }
  }
  return reference;
}

// `{expression: "..."}`
absl::StatusOr<std::string> ExpressionOf(const YamlValue& node, std::string_view where) {
  std::string expression;
  ASSIGN_OR_RETURN(const auto members, YamlMembers(node));
  for (const auto& [key, value] : members) {
    if (key != "expression") {
      return UnknownKey(value, where, key);
    }
    ASSIGN_OR_RETURN(expression, YamlText(value));
  }
  return expression;
}

absl::Status ReadOutput(const YamlValue& node, ConditionRule& rule) {
  const std::map<std::string_view, std::string*> outputs = {{"status", &rule.status_expression},
                                                            {"reason", &rule.reason_expression},
                                                            {"message", &rule.message_expression}};
  ASSIGN_OR_RETURN(const auto members, YamlMembers(node));
  for (const auto& [key, value] : members) {
    const auto output = outputs.find(key);
    if (output == outputs.end()) {
      return UnknownKey(value, "entities[].conditions[].output", key);
    }
    ASSIGN_OR_RETURN(*output->second, ExpressionOf(value, "entities[].conditions[].output[]"));
  }
  return absl::OkStatus();
}

absl::StatusOr<ConditionRule> ConditionOf(const YamlValue& node) {
  ConditionRule rule;
  ASSIGN_OR_RETURN(const auto members, YamlMembers(node));
  for (const auto& [key, value] : members) {
    if (key == "type") {
      ASSIGN_OR_RETURN(rule.type, YamlText(value));
    } else if (key == "when") {
      ASSIGN_OR_RETURN(rule.when_expression, ExpressionOf(value, "entities[].conditions[].when"));
    } else if (key == "output") {
      RETURN_IF_ERROR(ReadOutput(value, rule));
    } else {
      return UnknownKey(value, "entities[].conditions[]", key);
    }
  }
  return rule;
}

// A list of what `read` makes of its items; null is an empty one.
template <typename Item, typename Read>
absl::Status ReadList(const YamlValue& node, std::string_view key, const Read& read,
                      std::vector<Item>& items) {
  if (node.is_null()) {
    return absl::OkStatus();
  }
  if (!node.is_list()) {
    return AtLine(node, absl::StrFormat("%s must be a list", key));
  }
  for (const YamlValue& item : node.children()) {
    ASSIGN_OR_RETURN(items.emplace_back(), read(item));
  }
  return absl::OkStatus();
}

// One member of a descriptor.
absl::Status ReadMember(const std::string& key, const YamlValue& node,
                        EntityDescriptor& descriptor) {
  const std::map<std::string_view, std::string*> texts = {
      {"kind", &descriptor.kind},
      {"plural", &descriptor.plural},
      {"parent_kind", &descriptor.parent_kind},
      {"spec_schema_name", &descriptor.spec_schema_name}};
  const std::map<std::string_view, int*> numbers = {{"name_min_len", &descriptor.name_min_len},
                                                    {"name_max_len", &descriptor.name_max_len}};
  if (const auto text = texts.find(key); text != texts.end()) {
    ASSIGN_OR_RETURN(*text->second, YamlText(node));
  } else if (const auto number = numbers.find(key); number != numbers.end()) {
    ASSIGN_OR_RETURN(*number->second, YamlNumber(node));
  } else if (key == "on_parent_delete") {
    ASSIGN_OR_RETURN(descriptor.on_parent_delete, PolicyOf(node));
  } else if (key == "required_adapters") {
    RETURN_IF_ERROR(ReadList(node, key, YamlText, descriptor.required_adapters));
  } else if (key == "verified_reports") {
    ASSIGN_OR_RETURN(descriptor.verified_reports, YamlBool(node, key));
  } else if (key == "deletion_delay") {
    ASSIGN_OR_RETURN(const std::string text, YamlText(node));
    const auto delay = ParseDeletionDelay(text);
    if (!delay.ok()) {
      return AtLine(node, std::string(delay.status().message()));
    }
    descriptor.deletion_delay = *delay;
  } else if (key == "schema_rules") {
    ASSIGN_OR_RETURN(descriptor.schema_rules, YamlBool(node, key));
  } else if (key == "require_spec_schema") {
    ASSIGN_OR_RETURN(descriptor.require_spec_schema, YamlBool(node, key));
  } else if (key == "references") {
    RETURN_IF_ERROR(ReadList(node, key, ReferenceOf, descriptor.references));
  } else if (key == "conditions") {
    RETURN_IF_ERROR(ReadList(node, key, ConditionOf, descriptor.conditions));
  } else {
    return UnknownKey(node, "entities[]", key);
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::vector<EntityDescriptor>> ReadEntities(const YamlValue& node) {
  if (!node.is_list()) {
    return AtLine(node, "entities must be a list");
  }
  std::vector<EntityDescriptor> entities;
  for (const YamlValue& item : node.children()) {
    ASSIGN_OR_RETURN(const auto members, YamlMembers(item));
    EntityDescriptor& descriptor = entities.emplace_back();
    for (const auto& [key, value] : members) {
      RETURN_IF_ERROR(ReadMember(key, value, descriptor));
    }
  }
  return entities;
}

}  // namespace api
