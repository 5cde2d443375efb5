#include "engine/store/unique_index_writes.h"

#include "engine/base/guard.h"
#include "engine/store/write.h"
#include "engine/tables/unique_indexes.h"
#include "engine/tables/user_code.h"

namespace engine::inline libhalo {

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
