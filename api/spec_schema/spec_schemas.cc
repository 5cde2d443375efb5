#include "api/spec_schema/spec_schemas.h"

#include <algorithm>
#include <utility>

#include <absl/strings/str_format.h>

#include "api/common/quoting.h"
#include "api/spec_schema/openapi_document.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api {
namespace {

// HyperFleet's configurations name schemas of stock kinds that their documents lack.
bool HasOptionalSchema(const projections::EntityDescriptor& kind) {
  const projections::Registry stock = projections::Registry::Stock();
  const projections::EntityDescriptor* same = stock.FindKind(kind.kind);
  return same != nullptr && same->spec_schema_name == kind.spec_schema_name &&
         !kind.require_spec_schema;
}

void AddFaultsOfSchema(const projections::EntityDescriptor& kind, const SpecSchema& schema,
                       std::vector<std::string>& faults) {
  if (kind.schema_rules == false) {
    faults.push_back(absl::StrFormat(
        "kind %s cannot turn its schema's defaults and rules off; delete the line `schema_rules: "
        "false`, and delete from the schema %s what should not apply",
        kind.kind, kind.spec_schema_name));
  }
  if (!GUARD("schema.file-unsupported", schema.unsupported().empty())) {
    faults.push_back(
        absl::StrFormat("kind %s has rules that Halo cannot run; correct or delete them: %s",
                        kind.kind, JoinTexts(schema.unsupported(), "; ")));
  }
}

}  // namespace

absl::StatusOr<SpecSchemas> SpecSchemas::Create(const std::string& document,
                                                const projections::Registry& registry) {
  ASSIGN_OR_RETURN(const OpenApiDocument parsed, OpenApiDocument::Parse(document));
  return From(&parsed, registry);
}

absl::StatusOr<SpecSchemas> SpecSchemas::WithoutDocument(const projections::Registry& registry) {
  return From(nullptr, registry);
}

absl::StatusOr<SpecSchemas> SpecSchemas::From(const OpenApiDocument* document,
                                              const projections::Registry& registry) {
  SpecSchemas schemas;
  std::vector<std::string> faults;
  for (const projections::EntityDescriptor& kind : registry.entities()) {
    const std::string& name = kind.spec_schema_name;
    if (name.empty()) {
      continue;
    }
    absl::StatusOr<std::shared_ptr<const SpecSchema>> schema = nullptr;
    if (document != nullptr) {
      schema = document->Compile(name, /*with_rules=*/true);
    }
    if (!schema.ok()) {
      faults.push_back(engine::MessageOf(schema.status()));
    } else if (*schema != nullptr) {
      AddFaultsOfSchema(kind, **schema, faults);
      for (const std::string& warning : (*schema)->warnings()) {
        schemas.warnings_.push_back(absl::StrFormat("kind %s: %s", kind.kind, warning));
      }
      schemas.Set(kind.kind, name, *std::move(schema));
    } else if (GUARD("schema.required", HasOptionalSchema(kind))) {
      schemas.missing_.push_back(name);
    } else {
      faults.push_back(absl::StrFormat(
          "kind %s requires the schema %s, which is missing; %s, or correct or delete the line "
          "`spec_schema_name: %s`",
          kind.kind, name,
          document == nullptr ? "set server.openapi_schema_path" : "add it to components.schemas",
          name));
    }
  }
  if (faults.empty()) {
    return schemas;
  }
  // A rule's text may have several lines.
  for (std::string& fault : faults) {
    std::ranges::replace(fault, '\n', ' ');
  }
  return absl::InvalidArgumentError(JoinTexts(faults, "\n"));
}

std::shared_ptr<const SpecSchema> SpecSchemas::Find(std::string_view kind) const {
  const auto found = by_kind_.find(std::string(kind));
  return found == by_kind_.end() ? nullptr : found->second.schema;
}

const std::string* SpecSchemas::NameFor(std::string_view kind) const {
  return Find(kind) == nullptr ? nullptr : &by_kind_.at(std::string(kind)).name;
}

void SpecSchemas::Set(const std::string& kind, std::string name,
                      std::shared_ptr<const SpecSchema> schema) {
  by_kind_[kind] = {std::move(name), std::move(schema)};
}

std::vector<SchemaError> SpecSchemas::Check(std::string_view kind, const JsonValue& spec) const {
  const auto schema = Find(kind);
  return schema == nullptr ? std::vector<SchemaError>() : schema->Check(spec, "");
}

}  // namespace api
