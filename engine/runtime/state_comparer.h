// StateComparer finds the tables in which another running process has other states than this one.
//
// Heartbeats compare digests of the records, because hashing every new state would slow each write.
// Instead, while other processes run, each process hashes a few hundred states a second, and puts
// the hashes into a key-value row. It goes through all rows of its tables in turn. The others
// compare those with their own rows that have the same key and newest record. No key or state is
// shared.

#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <absl/functional/function_ref.h>

#include "engine/backend/key_value.h"
#include "engine/base/ticker.h"
#include "engine/health.h"
#include "engine/heartbeat/roster.h"
#include "engine/state/follower.h"

namespace engine::inline libhalo {

// It is valid during its visit.
struct ComparedRow {
  // Two rows with the same id have the same key and records, so they must have the same state.
  std::uint64_t id;
  // Returns nothing for a row without a state. An error means that equal states of this table may
  // have different hashes, and ends its comparison.
  absl::FunctionRef<absl::StatusOr<std::optional<std::uint64_t>>()> hash;
};

// A table's rows in a healthy view. A row's rank is the number of rows before it.
struct ComparedTable {
  using Visit = absl::FunctionRef<bool(const ComparedRow& row)>;

  std::string name;
  std::uint64_t id = 0;  // Processes compare the tables that have the same one.
  std::function<std::size_t(const View&)> count_rows;
  // Visits the rows from `rank` on, until `visit` returns false or they cannot be read.
  std::function<void(const View&, std::size_t rank, Visit visit)> visit_rows;
};

// Thread-safe. It has a thread of its own, which blocks on the store.
class StateComparer {
 public:
  // The references must outlive it.
  StateComparer(std::vector<ComparedTable> tables, const Follower& follower, const Roster& roster,
                KeyValue& rows);

  // Neither blocks.
  std::vector<DifferingTable> differences() const;
  std::uint64_t differences_found() const;

 private:
  struct Table : ComparedTable {
    std::size_t next_rank = 0;
    bool is_comparable = true;
  };
  // The hashes of some neighbouring rows of a table.
  struct Hashes {
    std::uint64_t table_rows = 0;
    std::uint64_t first_rank = 0;
    std::map<std::uint64_t, std::uint64_t> by_row_id = {};
  };
  using HashesByTable = std::map<std::uint64_t, Hashes>;

  static std::string Encode(const HashesByTable& tables);
  static HashesByTable Decode(std::string_view bytes);

  void CompareOnce();
  std::optional<std::uint64_t> HashOf(Table& table, const ComparedRow& row);
  Hashes HashNextRows(Table& table, const View& view);
  bool Differs(Table& table, const View& view, const Hashes& theirs);
  void Report(const Table& table, const Roster::Member& other);

  const Follower& follower_;
  const Roster& roster_;
  KeyValue& rows_;

  // Only the thread uses these three.
  std::vector<Table> tables_;
  Duration hashing_time_ = {};  // In this round.
  Deadline next_round_ = Deadline::After({});

  mutable Mutex mutex_;
  // The keys are the other replica's name and the table's.
  std::map<std::pair<std::string, std::string>, DifferingTable> differences_
      ABSL_GUARDED_BY(mutex_);
  std::uint64_t differences_found_ ABSL_GUARDED_BY(mutex_) = 0;
  Ticker ticker_;  // Last: its thread uses the rest.
};

}  // namespace engine::inline libhalo
