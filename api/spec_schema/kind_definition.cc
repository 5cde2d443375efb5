#include "api/spec_schema/kind_definition.h"

#include "api/common/amounts.h"
#include "api/common/json_fields.h"
#include "api/spec_schema/kind_fields.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace api {
namespace {

std::string DeletionDelayText(std::chrono::seconds delay) {
  for (const auto& [seconds, unit] : {std::pair(86'400, 'd'), {3600, 'h'}, {60, 'm'}, {1, 's'}}) {
    if (delay.count() > 0 && delay.count() % seconds == 0) {
      return std::to_string(delay.count() / seconds) + unit;
    }
  }
  return "";
}

JsonObject WithoutZeroMembers(const JsonObject& members) {
  JsonObject kept;
  for (const auto& [name, value] : members) {
    if (value != "" && value != 0 && value != false && value != JsonArray() &&
        value != JsonObject()) {
      kept[name] = value;
    }
  }
  return kept;
}

JsonObject KindConditionJson(const projections::ConditionRule& rule) {
  const auto expression = [](const std::string& text) {
    return WithoutZeroMembers({{"expression", text}});
  };
  return {{"type", rule.type},
          {"when", expression(rule.when_expression)},
          {"output", WithoutZeroMembers({{"status", expression(rule.status_expression)},
                                         {"reason", expression(rule.reason_expression)},
                                         {"message", expression(rule.message_expression)}})}};
}

}  // namespace

absl::StatusOr<std::chrono::seconds> ParseDeletionDelay(std::string_view text) {
  const auto delay =
      text.ends_with('d') ? ParseDaysOrDuration(text) : ParseDelay(text.empty() ? "0" : text);
  if (!delay || *delay > std::chrono::days(365)) {
    return absl::InvalidArgumentError(
        "deletion_delay must be a duration such as 1h or 7d, of at most 365d");
  }
  return std::chrono::ceil<std::chrono::seconds>(*delay);
}

absl::StatusOr<KindDefinition> KindDefinition::Parse(std::string_view text) {
  const JsonFields fields(text);
  // A response has `status`, and a client may send it back.
  KindDefinition definition{ReadKindFields(fields, "schema", "status"), nullptr};
  projections::EntityDescriptor& kind = definition.descriptor;
  kind.kind = fields.RequiredText("kind");
  kind.plural = fields.RequiredText("plural");
  kind.schema_rules = kind.schema_rules.value_or(true);
  const JsonValue* schema = fields.Member("schema", boost::json::kind::object);
  // Only a kind of the configuration file can require a schema of the server's OpenAPI file.
  const bool names_schema =
      std::exchange(kind.require_spec_schema, false) || !kind.spec_schema_name.empty();
  if (GUARD_AGAINST("kinds.own-schema", names_schema && schema == nullptr)) {
    fields.Fail("a kind in the journal cannot use the server's OpenAPI file; give it `schema`");
  }
  if (!fields.fault().empty()) {
    return absl::InvalidArgumentError(fields.fault());
  }
  if (schema != nullptr) {
    ASSIGN_OR_RETURN(definition.schema, SpecSchema::Compile(*schema, kind.schema_rules == true));
  }
  return definition;
}

JsonObject KindDefinition::ToJson() const {
  const projections::EntityDescriptor& kind = descriptor;
  JsonArray references;
  for (const projections::ReferenceDescriptor& one : kind.references) {
    references.push_back(WithoutZeroMembers({{"ref_type", one.ref_type},
                                             {"target_kind", one.target_kind},
                                             {"min", one.min},
                                             {"max", one.max}}));
  }
  JsonArray conditions;
  std::ranges::transform(kind.conditions, std::back_inserter(conditions), KindConditionJson);
  const bool cascades = kind.on_parent_delete == projections::OnParentDelete::kCascade;
  JsonObject json =
      WithoutZeroMembers({{"kind", kind.kind},
                          {"plural", kind.plural},
                          {"parent_kind", kind.parent_kind},
                          {"on_parent_delete", cascades ? "cascade" : ""},
                          {"spec_schema_name", schema == nullptr ? "" : kind.spec_schema_name},
                          {"required_adapters",
                           JsonArray(kind.required_adapters.begin(), kind.required_adapters.end())},
                          {"references", references},
                          {"conditions", conditions},
                          {"name_min_len", kind.name_min_len},
                          {"name_max_len", kind.name_max_len},
                          {"deletion_delay", DeletionDelayText(kind.deletion_delay)},
                          {"verified_reports", kind.verified_reports}});
  if (schema != nullptr) {
    json["schema_rules"] = kind.schema_rules != false;
    json["schema"] = schema->source();
  }
  return json;
}

}  // namespace api
