#include "projections/resources/entry.h"

#include "engine/base/guard.h"

namespace projections {

std::shared_ptr<const ResourceEntry> ResourceEntry::Make(const engine::Record& record,
                                                         const schemas::Resource& table,
                                                         const std::string& kind,
                                                         search::SpecPaths& paths,
                                                         const ResourceEntry* old, Slot slot) {
  const auto make = [&](std::span<const search::OutlinedMember> outline, bool is_complete) {
    return std::shared_ptr<const ResourceEntry>(new (Behind{outline.size_bytes()}) ResourceEntry(
        record, table, kind, slot, outline, is_complete));
  };
  const std::string_view spec = schemas::Text(table.spec());
  if (old != nullptr &&
      GUARD("resources.new-outline", spec == schemas::Text(old->table().spec()))) {
    return make(old->spec_outline().members(), old->spec_outline().is_complete());
  }
  const search::OutlinedSpec outlined = search::OutlineOf(spec, paths);
  return make(outlined.members, outlined.is_complete);
}

// There are few, so all are looked at.
std::optional<std::string_view> LabelOf(const ResourceEntry& entry, std::string_view key) {
  if (entry.table().labels() == nullptr) {
    return std::nullopt;
  }
  for (const schemas::KeyValue* label : *entry.table().labels()) {
    if (schemas::Text(label->key()) == key) {
      return schemas::Text(label->value());
    }
  }
  return std::nullopt;
}

}  // namespace projections
