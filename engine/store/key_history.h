// KeyHistory reads one key's records from the journal. Each record names the one before it, so they
// come in pages from the newest to the oldest.

#pragma once

#include "engine/store/core.h"
#include "engine/tables/table_image.h"

namespace engine::inline libhalo {

// It is for one thread and one attempt of FetchAndRead, and its arguments must outlive it. Its
// calls block. They fail as the journal does, and with kCancelled once `cancelled` is set.
class KeyHistory {
 public:
  using Visit = absl::FunctionRef<absl::Status(const Record& record)>;

  KeyHistory(StoreCore& core, const View& view, const Stream& table, std::string_view key,
             Deadline deadline, const std::atomic<bool>& cancelled)
      : core_(core),
        table_(table),
        key_(key),
        row_(TableImage::In(view, table).layer.Find(0, key)),
        deadline_(deadline),
        cancelled_(cancelled) {}

  // Returns the newest `limit` records, oldest first.
  absl::StatusOr<std::vector<Record>> Read(std::size_t limit) const;
  // Works as Store::History, but returns nothing if `after` is not among the key's records.
  absl::StatusOr<std::optional<std::vector<Record>>> ReadPage(const HistoryOptions& options) const;
  // Visits the records whose fold is the key's state at `point`, oldest first, until `visit` fails.
  // It has only a few pages in memory, so it reads a long history twice.
  absl::Status VisitAsOf(const AsOf& point, Visit visit) const;

 private:
  // It gets the newest record first, and returns whether it wants the next page.
  using TakePage = absl::FunctionRef<bool(std::vector<Record> page)>;

  // Passes on the key's newest `limit` records, and checks that no event is missing.
  absl::Status Walk(std::size_t limit, TakePage take) const;
  // Passes on up to `limit` records from the one that `newest` lies after.
  absl::Status WalkFrom(Checkpoint newest, std::size_t limit, TakePage take) const;
  // Visits the records from that one back, until `visit` returns false, and checks that no event is
  // missing. `wanted` says only how many to read at first.
  absl::Status WalkBack(Checkpoint newest, std::size_t wanted,
                        absl::FunctionRef<bool(Record& record)> visit) const;
  // Finds an ascending page of a busy key among the stream's rows. Returns nothing if a walk back
  // from the key's newest record is cheaper.
  absl::StatusOr<std::optional<std::vector<Record>>> ScanForward(
      const TableRow& row, const HistoryOptions& options) const;
  absl::StatusOr<bool> IsOwnRecord(Checkpoint after) const;
  absl::Status VisitEventsAsOf(const AsOf& point, Visit visit) const;
  absl::Status VisitStateAsOf(const AsOf& point, Visit visit) const;

  StoreCore& core_;
  const Stream& table_;
  const std::string_view key_;
  const absl::StatusOr<TableRowPtr> row_;  // It is null if the key is missing.
  const Deadline deadline_;
  const std::atomic<bool>& cancelled_;
};

}  // namespace engine::inline libhalo
