#include "engine/tables/unique_indexes.h"

#include <sstream>

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/tables/reserved.h"

namespace engine::inline libhalo {
namespace {

UniqueIndexes ParseIndexes(std::string_view text) {
  UniqueIndexes indexes;
  std::istringstream words{std::string(text)};
  for (std::string word; words >> word;) {
    indexes[word.substr(1)] = word[0] != '-';
  }
  return indexes;
}

}  // namespace

std::string TextOfIndexes(const UniqueIndexes& indexes) {
  std::string text;
  for (const auto& [name, is_in_force] : indexes) {
    text += (is_in_force ? "+" : "-") + name + " ";
  }
  return text;
}

bool DeclaresUnique(const TableSpec& table, const std::string& name) {
  return std::ranges::any_of(table.indexes, [&name](const Stream& index) {
    return index.definition().is_unique && index.name() == name;
  });
}

Changes AddIndexes(const TableSpec& table, const UniqueIndexes* recorded, bool includes_dropped) {
  UniqueIndexes added;
  for (const Stream& index : table.indexes) {
    if (index.definition().is_unique && (recorded == nullptr || !recorded->contains(index.name()) ||
                                         (includes_dropped && !recorded->at(index.name())))) {
      added[index.name()] = true;
    }
  }
  if (added.empty()) {
    return {};
  }
  added.merge(recorded == nullptr ? UniqueIndexes() : UniqueIndexes(*recorded));
  return {UniqueIndexTable().Put(table.stream.name(), TextOfIndexes(added))};
}

// It is never destroyed, because a store in a static variable uses it until it is.
const StateTable<UniqueIndexes>& UniqueIndexTable() {
  static const auto* const table = new StateTable<UniqueIndexes>(
      kFirstOwnStream + 3, "halo-unique-indexes",
      [](const Record& record) { return ParseIndexes(record.payload.view()); }, Duration::zero(),
      {.save = TextOfIndexes, .load = ParseIndexes, .reuse_across_builds = true});
  return *table;
}

// An older release may still run after the drop of its index, and must not bring that back.
Decision KeepUniqueIndexes(const TableSpec& table, const Reader& state) {
  const UniqueIndexes* recorded = state.Find(UniqueIndexTable(), table.stream.name());
  if (recorded != nullptr) {
    for (const auto& [name, is_in_force] : *recorded) {
      if (GUARD_AGAINST("library.declares-unique", is_in_force && !DeclaresUnique(table, name))) {
        return absl::FailedPreconditionError(absl::StrFormat(
            "%s has the unique index %s, which this program lacks; give it to Store::Open, or end "
            "it with Store::DropUniqueIndex",
            table.stream.name(), name));
      }
    }
  }
  return AddIndexes(table, recorded, false);
}

}  // namespace engine::inline libhalo
