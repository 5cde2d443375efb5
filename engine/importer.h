// Importer fills an empty store with the history of another system, at its original times.
// docs/library/past.md is its manual.

#pragma once

#include <concepts>
#include <memory>
#include <string>
#include <vector>

#include "engine/store.h"

namespace engine::inline libhalo {

// One thread. Its calls block. After any error, all later calls fail with it. Nobody sees anything
// before Commit, and without that the store stays empty.
//
// It has the tables in memory, unless you give it `on_disk`, and always keeps each key there. On
// Postgres an import is one transaction. An error of the database can show many writes later, or
// only in Commit, and a frozen database fails the call after a limit of silence
// (docs/reference/limits.md).
class Importer {
 public:
  // Takes what Store::Open takes. Of the options, only `migrate`, `postgres` and `on_disk` with its
  // `snapshot_dir` count. Fails as Store::Open does, and with kAlreadyExists unless the store is
  // empty.
  static absl::StatusOr<std::unique_ptr<Importer>> Open(const std::string& where,
                                                        std::vector<Stream> streams,
                                                        const StoreOptions& options = {});
  virtual ~Importer() = default;

  // Adds one write. Its time must not lie before that of the last one, nor in the future. Fails
  // with kInvalidArgument if a function refuses it, and with kAlreadyExists if a unique index does.
  // The error begins with the number of the call.
  virtual absl::Status Add(const Changes& changes, Timestamp time, const Metadata& metadata) = 0;
  absl::Status Add(const Changes& changes, Timestamp time) { return Add(changes, time, {}); }
  // Adds what `decide` returns, and the keys that PersonKeys::Seal makes for it. It works as the
  // function of Store::Write, but runs exactly once, and may block. It sees the writes so far, and
  // `time` is its reader's now().
  template <std::invocable<const Reader&> Function>
  absl::Status Add(Function&& decide, Timestamp time, const Metadata& metadata = {}) {
    return AddDecision([&decide](const Reader& state) -> Decision { return decide(state); }, time,
                       metadata);
  }

  // Reads all back, and commits it. After kUnknown the store has either everything or nothing.
  // New jobs begin after these records, and their retention counts from the start of the import.
  virtual absl::Status Commit() = 0;

 private:
  virtual absl::Status AddDecision(const Store::Decide& decide, Timestamp time,
                                   const Metadata& metadata) = 0;
};

}  // namespace engine::inline libhalo
