#include "engine/store/erasures.h"

#include "engine/base/logging.h"
#include "engine/base/status_message.h"
#include "engine/store/core.h"
#include "engine/store/padding.h"
#include "engine/store/write.h"

namespace engine::inline libhalo {
namespace {

constexpr std::size_t kErasuresOfWrite = 1000;

}  // namespace

absl::Status Erasures::Erase(StoreCore& core, const PersonKeys& keys, const std::string& person,
                             Duration timeout) {
  // The key is noted before its removal commits, whose outcome may stay unknown.
  const auto remove = [&](ViewReader& state) {
    return state.Decide([&] {
      if (const std::string* key = state.Find(keys, person)) {
        const MutexLock lock(mutex_);
        tables_.try_emplace(keys.id(), OfTable{keys})
            .first->second.erased.emplace(person, key->substr(0, kPersonKeyIdBytes));
      }
      return Changes{keys.Remove(person)};
    });
  };
  RETURN_IF_ERROR(CommitWrite(core, remove, {.timeout = timeout}).status());
  return Purge(core, keys, timeout);
}

absl::Status Erasures::Repeat(StoreCore& core) {
  std::map<StreamId, OfTable> tables;
  {
    const MutexLock lock(mutex_);
    tables = std::map(tables_);
  }
  for (const auto& entry : tables) {
    const OfTable& table = entry.second;
    Changes removals;
    const auto remove = [&](ViewReader& state) {
      removals.clear();
      for (const auto& [person, id] : table.erased) {
        const std::string* key = state.Find(table.keys, person);
        if (key != nullptr && key->starts_with(id) && removals.size() < kErasuresOfWrite) {
          removals.push_back(table.keys.Remove(person));
        }
      }
      return state.Decide([&] { return removals; });
    };
    do {
      RETURN_IF_ERROR(CommitWrite(core, remove, {}).status());
      if (!removals.empty()) {
        Log(Severity::kWarning, "erased persons again whom a restore had brought back",
            {{"stream", table.keys.name()}, {"persons", removals.size()}});
      }
    } while (removals.size() == kErasuresOfWrite);
    // The backup may also be from between a removal and its purge.
    RETURN_IF_ERROR(Purge(core, table.keys, core.options().timeout));
  }
  return absl::OkStatus();
}

absl::Status Store::Erase(const PersonKeys& keys, const std::string& person,
                          std::optional<Duration> timeout) {
  RETURN_IF_ERROR(CheckCallAllowed(AllowedCalls::kAll));
  RETURN_IF_ERROR(CheckTimeout(timeout));
  RETURN_IF_ERROR(core_->declared().CheckHasRecords(keys));
  const absl::Status status =
      core_->erasures().Erase(*core_, keys, person, timeout.value_or(core_->options().timeout));
  return status.ok() || absl::IsInvalidArgument(status)
             ? status
             : absl::Status(status.code(),
                            "the erasure is not finished, so repeat it: " + MessageOf(status));
}

}  // namespace engine::inline libhalo
