#include "api/dispatch/report_masks.h"

#include <utility>

#include "api/common/stored_json.h"
#include "api/replica/cursor.h"
#include "engine/backend/reader.h"
#include "schemas/codec.h"

namespace api {
namespace {

constexpr engine::Duration kEarlierSpecsReadTime = std::chrono::seconds(2);

}  // namespace

ReportMasks::ReportMasks(engine::Journal& journal, engine::ViewPtr view, KindsPtr kinds,
                         schemas::SensitiveWords words)
    : journal_(journal),
      view_(std::move(view)),
      kinds_(std::move(kinds)),
      words_(std::move(words)) {}

schemas::TextMask& ReportMasks::Of(std::string_view resource_id) {
  if (!last_ || last_id_ != resource_id) {
    const std::optional<SecretValues> secrets = SecretsOf(resource_id);
    last_ = secrets ? schemas::TextMask(words_, WithEncodings(*secrets))
                    : schemas::TextMask::HidingAll(words_);
    last_id_ = resource_id;
  }
  return *last_;
}

std::optional<SecretValues> ReportMasks::SecretsOf(std::string_view resource_id) {
  const auto resources = engine::ImageIn<projections::ResourcesImage>(*view_);
  if (!resources.ok()) {
    return std::nullopt;
  }
  const projections::ResourceEntry* resource = (*resources)->Find(resource_id);
  if (resource == nullptr) {
    return SecretValues();
  }
  const auto schema = kinds_->schemas.Find(resource->kind());
  SecretValues secrets =
      SecretsOfSpec(schema.get(), ParseStoredJson(schemas::Text(resource->table().spec())), words_);
  if (!MayHaveEarlierSecrets(schema.get(), resource->table().generation(), secrets)) {
    return secrets;
  }
  const auto [earlier, is_new] = earlier_.try_emplace(resource->id());
  if (is_new && status_.ok()) {
    earlier->second = ReadEarlier(*resource, schema.get(), secrets);
  }
  if (!earlier->second) {
    return std::nullopt;
  }
  secrets.insert(earlier->second->begin(), earlier->second->end());
  return secrets;
}

std::optional<SecretValues> ReportMasks::ReadEarlier(const projections::ResourceEntry& resource,
                                                     const SpecSchema* schema,
                                                     const SecretValues& present) {
  const auto rows =
      engine::ReadKeyRows(journal_, schemas::kResourcesStream, resource.position(),
                          kStatesForMasking, engine::Deadline::After(kEarlierSpecsReadTime));
  if (IsHistoryGone(rows.status())) {
    status_ = absl::UnavailableError("the store has moved on from the view");
    return std::nullopt;
  }
  if (!rows.ok()) {
    // Damage stays, and is only this resource's.
    status_ = absl::IsDataLoss(rows.status()) ? absl::OkStatus() : rows.status();
    return std::nullopt;
  }
  SecretValues secrets;
  for (const engine::Record& row : *rows) {
    if (const auto state = schemas::DecodeAs<schemas::Resource>(row.payload); state.ok()) {
      secrets.merge(
          SecretsOfSpec(schema, ParseStoredJson(schemas::Text((*state)->spec())), words_));
    }
  }
  std::erase_if(secrets, [&](const std::string& secret) { return present.contains(secret); });
  return secrets;
}

}  // namespace api
