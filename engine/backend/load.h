// Bulk loading fills an empty store in one step. One thread; calls block on the store.

#pragma once

#include <variant>

#include "engine/backend/journal.h"

namespace engine::inline libhalo {

// A table beside the journal, which has the same name and columns on every backend.
struct SideTable {
  enum Type { kBytes, kText, kInteger, kTime };
  struct Column {
    const char* name;
    Type type;
  };

  const char* name;
  const char* label;  // Reports use this name.
  std::vector<Column> columns;
  // Its rows are short-lived, so a store that has some still counts as empty.
  bool is_transient = false;

  std::string ColumnList() const;
};
// Leases and heartbeats are not among them, because they belong to running processes.
std::span<const SideTable> SideTables();
inline const SideTable& BudgetBucketsTable() {
  return SideTables().front();
}

inline const SideTable& KeyValueTable() {
  return SideTables()[3];
}

// A cell is null, an integer or a time in microseconds, or bytes or text.
using SideRow = std::vector<std::variant<std::monostate, std::int64_t, std::string>>;

// Takes the content of a store in batches of up to a few MiB.
class LoadSink {
 public:
  virtual ~LoadSink() = default;

  // A compacted stream's floor comes before its records, and those come in order.
  virtual absl::Status SetFloor(StreamId stream, const Floor& floor) = 0;
  virtual absl::Status AddRecords(std::span<const Record> records) = 0;
  virtual absl::Status AddRows(const SideTable& table, std::span<const SideRow> rows) = 0;
};

// Nobody sees what a Loader took before Commit. Without Commit the store stays empty. A later call
// may be the one that reports a refused record.
class Loader : public LoadSink {
 public:
  // Returns the store's time when the load began.
  virtual Timestamp started_at() const = 0;

  // These two read from the store what it holds so far.
  virtual absl::Status ReadJournal(LoadSink& sink) = 0;
  virtual absl::StatusOr<std::int64_t> CountRows(const SideTable& table) = 0;

  // Works as Engine::RaiseBarrier, but takes effect with the commit.
  virtual absl::Status RaiseBarrier() = 0;

  // After kUnknown the store holds either everything or nothing.
  virtual absl::Status Commit() = 0;
};

// Returns kAlreadyExists.
absl::Status TargetNotEmptyError(const std::string& detail);

}  // namespace engine::inline libhalo
