// Reads the fields of a kind, which are the same in JSON and in a configuration file
// (docs/fleet/kinds.md). Never blocks.
//
// `Fields` is JsonFields, or a class with the same functions. It decides how a text, a number or a
// boolean may be spelled, and it keeps the first fault.

#pragma once

#include <string>
#include <utility>

#include "api/spec_schema/kind_definition.h"
#include "engine/base/text.h"
#include "projections/registry.h"

namespace api {

template <class Fields>
int ReadKindBound(const Fields& fields, const std::string& name) {
  const std::int64_t number = fields.Integer(name);
  if (!std::in_range<int>(number)) {
    fields.Fail(name + " is out of range");
  }
  return static_cast<int>(number);
}

template <class Fields>
projections::ConditionRule ReadKindCondition(const Fields& fields) {
  const auto expression = [](const Fields& holder) {
    holder.RefuseUnknown({"expression"});
    return holder.Text("expression");
  };
  fields.RefuseUnknown({"type", "when", "output"});
  const Fields output = fields.Object("output");
  output.RefuseUnknown({"status", "reason", "message"});
  return {fields.Text("type"), expression(fields.Object("when")),
          expression(output.Object("status")), expression(output.Object("reason")),
          expression(output.Object("message"))};
}

// `others` are the names of further fields, which the caller reads itself.
template <class Fields>
projections::EntityDescriptor ReadKindFields(const Fields& fields, auto... others) {
  fields.RefuseUnknown({"kind", "plural", "parent_kind", "on_parent_delete", "spec_schema_name",
                        "require_spec_schema", "required_adapters", "references", "conditions",
                        "name_min_len", "name_max_len", "verified_reports", "schema_rules",
                        "deletion_delay", others...});
  projections::EntityDescriptor kind;
  kind.kind = fields.Text("kind");
  kind.plural = fields.Text("plural");
  kind.parent_kind = fields.Text("parent_kind");
  if (const std::string policy = engine::LowerCase(fields.Text("on_parent_delete"));
      policy == "cascade" || policy == "restrict") {
    kind.on_parent_delete = policy == "cascade" ? projections::OnParentDelete::kCascade
                                                : projections::OnParentDelete::kRestrict;
  } else if (!policy.empty()) {
    fields.Fail("on_parent_delete must be restrict or cascade");
  }
  kind.spec_schema_name = fields.Text("spec_schema_name");
  kind.require_spec_schema = fields.Bool("require_spec_schema");
  kind.required_adapters = fields.Texts("required_adapters");
  for (const Fields& reference : fields.Objects("references")) {
    reference.RefuseUnknown({"ref_type", "target_kind", "min", "max"});
    kind.references.push_back({reference.Text("ref_type"), reference.Text("target_kind"),
                               ReadKindBound(reference, "min"), ReadKindBound(reference, "max")});
  }
  for (const Fields& condition : fields.Objects("conditions")) {
    kind.conditions.push_back(ReadKindCondition(condition));
  }
  kind.name_min_len = ReadKindBound(fields, "name_min_len");
  kind.name_max_len = ReadKindBound(fields, "name_max_len");
  kind.verified_reports = fields.Bool("verified_reports");
  if (fields.Has("schema_rules")) {
    kind.schema_rules = fields.Bool("schema_rules");
  }
  const auto delay = ParseDeletionDelay(fields.Text("deletion_delay"));
  if (!delay.ok()) {
    fields.Fail(std::string(delay.status().message()));
  }
  kind.deletion_delay = delay.value_or(std::chrono::seconds());
  return kind;
}

}  // namespace api
