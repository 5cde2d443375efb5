#include "tests/simulation/disks.h"

#include <absl/strings/str_format.h>

#include "api/common/json_path.h"
#include "projections/kinds.h"
#include "schemas/resource_generated.h"

namespace simulation {
namespace {

int IntegerIn(const flatbuffers::String* json, const char* path) {
  return static_cast<int>(api::NumberAt(api::ParseJson(schemas::Text(json)).value.value(), path));
}

}  // namespace

void Disks::Take(const engine::Record& row, std::size_t node, Story& story) {
  if (row.stream != schemas::kKindsStream && row.stream != schemas::kResourcesStream) {
    return;
  }
  const schemas::RecordView record = schemas::Decode(row.payload).value();
  const auto* resource = record.As<schemas::Resource>();
  if (const auto* kind = record.As<schemas::Kind>()) {
    maximum = IntegerIn(kind->definition(), "schema.properties.size.maximum");
    story.Tell(absl::StrFormat("#%d gives disks the maximum %d", node, maximum.value()));
  } else if (row.stream == schemas::kKindsStream) {
    maximum.reset();
    story.Tell(absl::StrFormat("#%d deletes the kind of disks", node));
  } else if ((row.flags & engine::kTombstone) != 0) {
    if (sizes.erase(row.key) > 0) {
      story.Tell(absl::StrFormat("#%d removes disk %s", node, row.key));
    }
  } else if (resource != nullptr && schemas::Text(resource->kind()) == "Disk") {
    const int size = IntegerIn(resource->spec(), "size");
    story.Tell(absl::StrFormat("#%d gives disk %s the size %d", node, row.key, size));
    if (std::exchange(sizes[row.key], size) != size && size > maximum.value_or(size)) {
      story.Fail("a spec has committed against its schema");
    }
  }
  if (!maximum && !sizes.empty()) {
    story.Fail("a resource outlives its kind");
  }
}

bool Disks::Allows(const std::string& id, int size) const {
  const auto stored = sizes.find(id);
  return stored == sizes.end() ? id.empty() && size <= maximum
                               : size <= maximum || size == stored->second;
}

}  // namespace simulation
