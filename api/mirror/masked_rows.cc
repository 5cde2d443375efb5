#include "api/mirror/masked_rows.h"

#include <absl/strings/str_format.h>

#include "api/common/json_fields.h"
#include "api/common/stored_json.h"
#include "api/import/hyperfleet_rows.h"
#include "api/spec_schema/passwords.h"
#include "engine/base/checksum.h"
#include "projections/statuses/state.h"

namespace api::mirror {
namespace {

// A release that masks more raises it, so that the rows of earlier releases are written again.
constexpr int kMaskingVersion = 1;

void MaskConditionTexts(auto& conditions, schemas::TextMask& mask) {
  for (auto& condition : conditions) {
    condition.reason = mask.Text(condition.reason);
    condition.message = mask.Text(condition.message);
  }
}

}  // namespace

std::string FingerprintOfMasking(const Kinds& kinds, const schemas::SensitiveWords& words) {
  JsonObject with_passwords;
  for (const projections::EntityDescriptor& kind : kinds.registry.entities()) {
    if (const auto schema = kinds.schemas.Find(kind.kind); HasPasswords(schema.get())) {
      const JsonValue definition =
          JsonObject{{"schema", schema->source()}, {"schema_rules", schema->has_rules()}};
      with_passwords[kind.kind] = schemas::Masked(definition, MaskOfKind(definition, words));
    }
  }
  const JsonArray rules{kMaskingVersion, JsonArray(words.begin(), words.end()), with_passwords};
  return absl::StrFormat("%016x", engine::Checksum64(CanonicalJson(rules)));
}

projections::ResourceState MaskedStateOf(const schemas::Resource& resource,
                                         const ReportMasks& masks) {
  projections::ResourceState state = projections::StateOf(resource);
  const auto schema = masks.kinds().schemas.Find(state.kind);
  const JsonValue passwords =
      HasPasswords(schema.get()) ? PasswordsIn(schema.get(), ParseStoredJson(state.spec)) : nullptr;
  state.spec = schemas::MaskJson(state.spec, masks.words(), passwords);
  const JsonValue of_labels = schemas::MaskOf(JsonObjectOf(state.labels), masks.words());
  for (auto& [key, value] : state.labels) {
    if (const JsonValue& shown = schemas::MaskAt(of_labels, key); shown.is_string()) {
      value = ViewOf(shown);
    }
  }
  return state;
}

std::vector<std::string> MaskedConditionRowsOf(const schemas::ResourceStatus& status,
                                               ReportMasks& masks) {
  const std::string_view id = schemas::Text(status.resource_id());
  projections::ConditionStates conditions = projections::StateOf(status);
  MaskConditionTexts(conditions, masks.Of(id));
  return importing::ConditionRowsOf(
      projections::StatusIn(projections::EncodeStatus(id, conditions)));
}

std::string MaskedReportRowOf(const schemas::AdapterReport& report, std::string_view kind,
                              ReportMasks& masks) {
  projections::ReportState state = projections::StateOf(report);
  schemas::TextMask& mask = masks.Of(state.resource_id);
  MaskConditionTexts(state.conditions, mask);
  state.data = schemas::MaskJson(state.data, mask);
  state.metadata = schemas::MaskJson(state.metadata, mask);
  return importing::ReportRowOf(projections::ReportIn(projections::EncodeReport(state)), kind);
}

}  // namespace api::mirror
