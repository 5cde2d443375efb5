#include "api/resources/spec_check.h"

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/base/status_message.h"

namespace api {
namespace {

std::optional<projections::Refusal> RefuseSpec(const std::string& name,
                                               const std::vector<SchemaError>& errors) {
  if (GUARD("spec.schema", errors.empty())) {
    return std::nullopt;
  }
  projections::Refusal refusal;
  refusal.reason = projections::RefusalReason::kInvalidSpec;
  for (const SchemaError& error : errors) {
    refusal.detail += (refusal.detail.empty() ? "" : "; ") + error.message;
    refusal.errors.push_back({error.path, error.message, error.constraint});
  }
  refusal.detail =
      absl::StrFormat("the spec does not match the schema %s: %s", name, refusal.detail);
  return refusal;
}

}  // namespace

std::optional<projections::Refusal> AdmitSpec(const SpecSchemas& schemas, std::string_view kind,
                                              const JsonValue& spec, std::string_view stored,
                                              std::string& text) {
  const auto schema = schemas.Find(kind);
  if (schema == nullptr || GUARD_AGAINST("spec.unchanged", text == stored)) {
    return std::nullopt;
  }
  // First: what a schema looks at, and remembers, is many times as large as the spec.
  if (auto refusal = projections::CheckSize(text, {})) {
    return refusal;
  }
  const std::string& name = *schemas.NameFor(kind);
  if (!schema->has_rules()) {
    return RefuseSpec(name, schema->Check(spec, stored));
  }
  JsonValue whole = spec;
  if (const absl::Status filled = schema->ApplyDefaults(whole); !filled.ok()) {
    return projections::Refusal{
        projections::RefusalReason::kTooLarge, engine::MessageOf(filled), {}};
  }
  text = CanonicalJson(whole);
  return text == stored ? std::nullopt : RefuseSpec(name, schema->Check(whole, stored));
}

std::optional<projections::Refusal> RefuseEarlierSpec(const SpecSchemas& schemas,
                                                      const schemas::Resource& earlier,
                                                      std::string_view stored) {
  const std::string_view kind = schemas::Text(earlier.kind());
  const std::string_view text = schemas::Text(earlier.spec());
  const auto schema = schemas.Find(kind);
  if (schema == nullptr || text == stored) {
    return std::nullopt;
  }
  return RefuseSpec(*schemas.NameFor(kind),
                    schema->Check(ParseJson(text).value.value_or(nullptr), stored));
}

}  // namespace api
