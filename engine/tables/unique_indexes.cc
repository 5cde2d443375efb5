#include "engine/tables/unique_indexes.h"

#include <sstream>

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/tables/reserved.h"

namespace engine::inline libhalo {
namespace {

constexpr char kLacksIndexMark[] = "halo/lacks-index";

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

Changes AddIndexes(const TableSpec& table, const Reader& state, bool includes_dropped) {
  const UniqueIndexes* recorded = state.Find(UniqueIndexTable(), table.stream.name());
  const auto is_missing = [&](const std::string& name) {
    return recorded == nullptr || !recorded->contains(name) ||
           (includes_dropped && !recorded->at(name));
  };
  UniqueIndexes added;
  for (const Stream& index : table.indexes) {
    const std::uint32_t since = index.definition().binds_since;
    if (index.definition().is_unique && is_missing(index.name()) &&
        GUARD("library.unique-since", since == 0 || since <= state.oldest_release())) {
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

std::vector<std::string> UndeclaredIndexes(const TableSpec& table, const Reader& state) {
  std::vector<std::string> names;
  if (const UniqueIndexes* recorded = state.Find(UniqueIndexTable(), table.stream.name())) {
    for (const auto& [name, is_in_force] : *recorded) {
      if (is_in_force && !DeclaresUnique(table, name)) {
        names.push_back(name);
      }
    }
  }
  return names;
}

// An older release may still run after the drop of its index, and must not bring that back.
Decision KeepUniqueIndexes(const TableSpec& table, const Reader& state) {
  const std::vector<std::string> undeclared = UndeclaredIndexes(table, state);
  if (GUARD("library.declares-unique", undeclared.empty())) {
    return AddIndexes(table, state, false);
  }
  absl::Status refusal =
      absl::UnavailableError(absl::StrFormat("%s has the unique index %s, which this program "
                                             "lacks; try again, because the index ends once "
                                             "no process has declared it for 20 seconds",
                                             table.stream.name(), undeclared.front()));
  refusal.SetPayload(kLacksIndexMark, absl::Cord());
  return refusal;
}

bool LacksUniqueIndex(const absl::Status& status) {
  return status.GetPayload(kLacksIndexMark).has_value();
}

}  // namespace engine::inline libhalo
