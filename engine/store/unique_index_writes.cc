#include "engine/store/unique_index_writes.h"

#include "engine/base/logging.h"
#include "engine/store/write.h"
#include "engine/tables/unique_indexes.h"
#include "engine/tables/user_code.h"

namespace engine::inline libhalo {
namespace {

constexpr Duration kIndexLookTimeout = std::chrono::seconds(5);

absl::StatusOr<WriteResult> CommitDecision(StoreCore& core,
                                           absl::FunctionRef<Decision(const Reader&)> decide,
                                           std::optional<Duration> timeout) {
  const auto body = [&](ViewReader& state) { return state.Decide([&] { return decide(state); }); };
  return CommitWrite(core, body, {.timeout = timeout});
}

}  // namespace

absl::Status UniqueIndexKeeper::Record(bool includes_dropped, std::optional<Duration> timeout) {
  const auto missing = [&](const Reader& state) {
    Changes changes;
    for (const TableSpecPtr& table : core_.declared().tables()) {
      std::ranges::move(AddIndexes(*table, state, includes_dropped), std::back_inserter(changes));
    }
    return changes;
  };
  const ViewPtr view = core_.runtime().main().Last();
  return missing(ViewReader(core_.declared(), *view)).empty()
             ? absl::OkStatus()
             : CommitDecision(core_, missing, timeout).status();
}

void UniqueIndexKeeper::NoteRefusal(const TableSpec& table) {
  const MutexLock lock(mutex_);
  refused_.try_emplace(&table);
}

absl::Status UniqueIndexKeeper::Look() {
  const ViewPtr view = core_.runtime().main().Last();
  RETURN_IF_ERROR(CheckHealthy(*view));
  const ViewReader seen(core_.declared(), *view);
  std::map<const TableSpec*, Sighting> refused;
  {
    const MutexLock lock(mutex_);
    std::erase_if(refused_,
                  [&](const auto& entry) { return UndeclaredIndexes(*entry.first, seen).empty(); });
    for (auto& [table, sighting] : refused_) {
      if (const std::uint64_t version = seen.Version(UniqueIndexTable(), table->stream.name());
          version != sighting.version) {
        sighting = {version, SystemClock().SinceBoot()};
      }
    }
    refused = refused_;
  }
  for (const auto& [table, sighting] : refused) {
    RETURN_IF_ERROR(EndUndeclared(*table, sighting));
  }
  return Record(/*includes_dropped=*/false, kIndexLookTimeout);
}

absl::Status UniqueIndexKeeper::EndUndeclared(const TableSpec& table, Sighting sighting) {
  const std::optional<Peers> peers = PeersOf(core_);
  const std::string& key = table.stream.name();
  std::vector<std::string> ended;
  const auto end = [&](const Reader& state) {
    ended = UndeclaredIndexes(table, state);
    std::erase_if(ended, [&](const std::string& name) {
      return !peers || !peers->HasEnded(WordOfUniqueIndex(table.stream, name), sighting.at);
    });
    if (ended.empty() || state.Version(UniqueIndexTable(), key) != sighting.version) {
      return Changes();
    }
    UniqueIndexes indexes = state.Get(UniqueIndexTable(), key);
    std::ranges::for_each(ended, [&](const std::string& name) { indexes.erase(name); });
    return Changes{UniqueIndexTable().Put(key, TextOfIndexes(indexes))};
  };
  const ViewPtr view = core_.runtime().main().Last();
  if (end(ViewReader(core_.declared(), *view)).empty()) {
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(const WriteResult written, CommitDecision(core_, end, kIndexLookTimeout));
  for (const std::string& name : written.has_changes ? ended : std::vector<std::string>()) {
    Log(Severity::kWarning, "dropped a unique index that no running process declares",
        {{"stream", key}, {"index", name}});
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> DropUniqueIndex(StoreCore& core, const std::string& table,
                                     const std::string& name) {
  const auto drop = [&](const Reader& state) {
    UniqueIndexes indexes = state.Get(UniqueIndexTable(), table);
    const auto index = indexes.find(name);
    return index != indexes.end() && std::exchange(index->second, false)
               ? Changes{UniqueIndexTable().Put(table, TextOfIndexes(indexes))}
               : Changes();
  };
  ASSIGN_OR_RETURN(const WriteResult written, CommitDecision(core, drop, {}));
  return written.has_changes;
}

absl::Status Store::DropUniqueIndex(const Stream& table, const std::string& name) {
  return core_->watch().Run("DropUniqueIndex", [&]() -> absl::Status {
    RETURN_IF_ERROR(CheckCallAllowed(AllowedCalls::kAll));
    RETURN_IF_ERROR(core_->declared().CheckHasRecords(table));
    if (DeclaresUnique(*core_->declared().Locate(table).value()->table, name)) {
      return absl::InvalidArgumentError("this program still declares the unique index " + name);
    }
    return engine::DropUniqueIndex(*core_, table.name(), name).status();
  });
}

}  // namespace engine::inline libhalo
