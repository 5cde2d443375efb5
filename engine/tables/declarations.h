// Declarations has the streams, indexes and derived tables that a program has given to Open.

#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "engine/store.h"

namespace engine::inline libhalo {

// A stream with all that is folded from it.
struct TableSpec {
  // The stream's own table has the slot 0, and the derived tables follow.
  const Stream& TableIn(std::size_t slot) const { return slot == 0 ? stream : derived[slot - 1]; }

  Stream stream;
  bool stops_only_bad_keys = false;
  std::shared_ptr<const DiskTables> disk = {};  // It is null for a stream in memory.
  std::vector<Stream> indexes = {};
  std::vector<Stream> derived = {};
};
using TableSpecPtr = std::shared_ptr<const TableSpec>;

// Says where one declaration's rows are.
struct Place {
  enum class Kind { kStream, kIndex, kDerived };

  Stream declared;
  Kind kind;
  TableSpecPtr table;
  std::size_t slot;   // In the table's `indexes` or `derived`.
  std::string facts;  // All its facts in a footprint begin with this.
};

// Thread-safe. Only TryAllCodecs changes it.
class Declarations {
 public:
  Declarations() = default;
  // Fails with kInvalidArgument. The store's `own` streams are not checked.
  static absl::StatusOr<Declarations> Make(std::vector<Stream> declared,
                                           const StoreOptions& options,
                                           const std::vector<Stream>& own = {});
  // This is for the store's own streams alone.
  static Declarations MakeUnchecked(const std::vector<Stream>& declared,
                                    const StoreOptions& options);

  // These two have the streams of the journal, in the same order.
  const std::vector<Stream>& streams() const { return streams_; }
  const std::vector<TableSpecPtr>& tables() const { return tables_; }
  // It has those streams, in the order of their numbers.
  Catalogue catalogue() const;

  // Fails with kInvalidArgument unless Open got this object or a copy. Another one with the same
  // number could have another type of state.
  absl::StatusOr<const Place*> Locate(const Stream& declared) const;
  const std::vector<Place>& places() const { return places_; }
  // Returns the place whose `facts` begin this fact.
  const Place& PlaceOf(std::string_view fact) const;
  // Fails as Locate does, and also for an index or a derived table.
  absl::Status CheckHasRecords(const Stream& stream) const;

  // A write saves and loads its new states of the tables on disk. After this call, which a test's
  // fixture makes, it does so for every table that has a codec.
  void TryAllCodecs() const { *tries_all_codecs_ = true; }
  bool tries_all_codecs() const { return *tries_all_codecs_; }

 private:
  std::shared_ptr<std::atomic<bool>> tries_all_codecs_ = std::make_shared<std::atomic<bool>>();
  std::vector<Stream> streams_;
  std::vector<TableSpecPtr> tables_;
  std::vector<Place> places_;
};

// Whether it has a function, and no version that tells other builds when that changes.
bool LacksVersion(const Stream& declared);

// Returns a hash, other than 0, of `context` and of all that makes these tables and read models
// fold the same records to other rows. `build` counts only if one of them lacks a version. The
// folders of tables on disk store it, so a change of it makes them replay.
std::uint64_t HashOfFunctions(std::string context, const std::vector<Stream>& declared,
                              std::uint64_t build);

}  // namespace engine::inline libhalo
