// LoadChecker verifies and counts the content of a store as it passes from one place to another.

#pragma once

#include <functional>
#include <map>

#include "engine/backend/load.h"
#include "engine/backend/stream_check.h"

namespace engine::inline libhalo {

// One thread. It fails with kDataLoss, and as the next sink does.
class LoadChecker : public LoadSink {
 public:
  // It passes everything on to `next`, unless that is null.
  explicit LoadChecker(LoadSink* next) : next_(next) {}

  absl::Status SetFloor(StreamId stream, const Floor& floor) final;
  absl::Status AddRecords(std::span<const Record> records) final;
  absl::Status AddRows(const SideTable& table, std::span<const SideRow> rows) final;
  // Checks that no floor or transaction lacks its records.
  virtual absl::Status Finish() const;
  // Checks only the floors, for a caller that has not passed all streams.
  absl::Status CheckFloors() const;
  // Reads `target` back, and fails unless it has what has passed here. Blocks.
  absl::Status VerifyCopy(const Catalogue& catalogue, Loader& target) const;

  std::uint64_t rows_of(StreamId stream) const { return Of(stream).rows; }
  const StreamCursor& end_of(StreamId stream) const { return Of(stream).check.cursor(); }
  const Floor& floor_of(StreamId stream) const { return Of(stream).check.floor(); }
  // Returns the number of transactions of which a record has passed.
  std::size_t CountTransactions() const;
  const auto& tables() const { return tables_; }
  Tx last_tx() const { return Tx{transactions_.empty() ? 0 : transactions_.size() - 1}; }

 protected:
  // It gets each sound record, once that is counted. Its error names the record as damaged.
  virtual absl::Status Inspect(const Record& /*record*/) { return absl::OkStatus(); }

 private:
  struct Passed {
    StreamCheck check{StreamCursor()};
    std::uint64_t rows = 0;
  };

  const Passed& Of(StreamId stream) const;
  absl::Status Check(const Record& record);

  LoadSink* const next_;
  std::map<StreamId, Passed> streams_;
  std::map<const SideTable*, std::uint64_t> tables_;
  std::vector<bool> transactions_;
  Tx compacted_ = {};  // Compaction may have removed whole transactions up to this one.
};

}  // namespace engine::inline libhalo
