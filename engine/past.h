// PastStore is a whole store as it was at some point. It replays the journal with the tables that
// you give it, so it can also try a new function on real data. docs/library/past.md is its manual.

#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "engine/store.h"

namespace engine::inline libhalo {

// Immutable and cheap to copy. It needs the database only in Open. Its streams on disk lie in
// temporary folders, until its last copy is destroyed.
class PastStore {
 public:
  // Replays a directory or a Postgres up to `point`, while programs may be using it. It writes
  // nothing. A stream that the store lacks is empty. Of the options, only `postgres`, `clock`,
  // `stops_only_bad_keys` and `on_disk` with its `snapshot_dir` count. It cannot prove that its
  // server is still the primary, so name the new one after a failover.
  //
  // Fails as Store::Open does, and with kNotFound if there is no store.
  static absl::StatusOr<PastStore> Open(const std::string& where, std::vector<Stream> streams,
                                        const AsOf& point, const StoreOptions& options = {});
  // Replays all that an open store declares, on this thread. It fails as that store's calls do, so
  // it keeps to the timeout and ends with Store::Stop. Use it in a service.
  static absl::StatusOr<PastStore> Open(Store& store, const AsOf& point,
                                        std::optional<Duration> timeout = {});
  static void OpenAsync(Store& store, const AsOf& point, std::optional<Duration> timeout,
                        Store::Callback<absl::StatusOr<PastStore>> done);

  // These work as those of Store, and block only to read a table on disk. They fail with
  // kOutOfRange if they use a table that was compacted past the point. Reader::now is time().
  [[nodiscard]] absl::Status Read(const ReadFunction& read) const;
  template <class Function>
  [[nodiscard]] QueryResult<Function> Query(Function read) const {
    return QueryBy(read, [this](const ReadFunction& keep) { return Read(keep); });
  }
  template <class State>
  absl::StatusOr<State> Read(const Table<State>& table, std::string_view key) const {
    State state = State();
    HALO_RETURN_IF_ERROR(Read([&](const Reader& reader) { state = reader.Get(table, key); }));
    return state;
  }

  // Return the last write to the given streams that the state has, and its time. Both are 0
  // before the first write.
  Tx tx() const;
  Timestamp time() const;

 private:
  struct Replayed;
  explicit PastStore(std::shared_ptr<const Replayed> replayed) : replayed_(std::move(replayed)) {}

  std::shared_ptr<const Replayed> replayed_;
};

}  // namespace engine::inline libhalo
