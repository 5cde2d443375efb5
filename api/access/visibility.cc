#include "api/access/visibility.h"

#include "engine/base/guard.h"
#include "projections/resources/image.h"
#include "projections/statuses/keys.h"
#include "schemas/codec.h"

namespace api {

bool IsSeenBy(const projections::TenantScope& tenant, const engine::Record& record,
              const engine::Payload& before, const engine::View& view) {
  if (record.stream == schemas::kStatusesStream) {
    const projections::StatusKey key(record.key);
    const auto image = engine::ImageIn<projections::ResourcesImage>(view);
    const projections::ResourceEntry* entry =
        image.ok() ? (*image)->Find(key.resource_id) : nullptr;
    return GUARD("watch.tenant-status", entry != nullptr && tenant.Sees(*entry));
  }
  if (record.stream != schemas::kResourcesStream) {
    return true;
  }
  const bool is_gone = (record.flags & engine::kTombstone) != 0;
  const auto state = schemas::DecodeAs<schemas::Resource>(is_gone ? before : record.payload);
  return GUARD("watch.tenant", state.ok() && tenant.Sees(**state));
}

}  // namespace api
