#include "engine/store/unique_indexes.h"

#include <sstream>

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/store/own_streams.h"
#include "engine/store/user_code.h"
#include "engine/store/write.h"

namespace engine::inline libhalo {
namespace {

std::string TextOfIndexes(const UniqueIndexes& indexes) {
  std::string text;
  for (const auto& [name, is_in_force] : indexes) {
    text += (is_in_force ? "+" : "-") + name + " ";
  }
  return text;
}

UniqueIndexes ParseIndexes(std::string_view text) {
  UniqueIndexes indexes;
  std::istringstream words{std::string(text)};
  for (std::string word; words >> word;) {
    indexes[word.substr(1)] = word[0] != '-';
  }
  return indexes;
}

bool DeclaresUnique(const TableSpec& table, const std::string& name) {
  return std::ranges::any_of(table.indexes, [&name](const Stream& index) {
    return index.definition().is_unique && index.name() == name;
  });
}

// Returns the change that puts the table's unique indexes in force, or none if they are.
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

}  // namespace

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
      if (!GUARD("library.declares-unique", !is_in_force || DeclaresUnique(table, name))) {
        return absl::FailedPreconditionError(absl::StrFormat(
            "%s has the unique index %s, which this program lacks; give it to Store::Open, or end "
            "it with Store::DropUniqueIndex",
            table.stream.name(), name));
      }
    }
  }
  return AddIndexes(table, recorded, false);
}

absl::Status RecordUniqueIndexes(StoreCore& core, bool includes_dropped) {
  const auto missing = [&](const Reader& state) {
    Changes changes;
    for (const TableSpecPtr& table : core.declared().tables()) {
      const UniqueIndexes* recorded = state.Find(UniqueIndexTable(), table->stream.name());
      std::ranges::move(AddIndexes(*table, recorded, includes_dropped),
                        std::back_inserter(changes));
    }
    return changes;
  };
  const ViewPtr view = core.runtime().main().Last();
  if (missing(ViewReader(core.declared(), *view)).empty()) {
    return absl::OkStatus();
  }
  const auto record = [&](ViewReader& state) {
    return state.Decide([&] { return missing(state); });
  };
  return CommitWrite(core, record, {}).status();
}

absl::Status Store::DropUniqueIndex(const Stream& table, const std::string& name) {
  RETURN_IF_ERROR(CheckCallAllowed(AllowedCalls::kAll));
  RETURN_IF_ERROR(core_->declared().CheckHasRecords(table));
  if (DeclaresUnique(*core_->declared().Locate(table).value()->table, name)) {
    return absl::InvalidArgumentError("this program still declares the unique index " + name);
  }
  const auto drop = [&](const Reader& state) {
    UniqueIndexes indexes = state.Get(UniqueIndexTable(), table.name());
    const auto index = indexes.find(name);
    return index != indexes.end() && std::exchange(index->second, false)
               ? Changes{UniqueIndexTable().Put(table.name(), TextOfIndexes(indexes))}
               : Changes();
  };
  return Write(drop).status();
}

}  // namespace engine::inline libhalo
