// The rows and index entries of a stream lie in layers. Each layer adds its own, and hides some of
// those below it. A table in memory has one layer. A table on disk has its newest rows in one or
// two layers above the disk, and a write puts a further one on top for its changes.

#pragma once

#include <absl/functional/function_ref.h>

#include "engine/tables/index_tree.h"
#include "engine/tables/known_runs.h"

namespace engine::inline libhalo {

// The stream's own table has the slot 0, and its derived tables follow. Indexes have their own
// slots.
struct TablePart {
  static TablePart Of(const Place& place) {
    return {place.kind == Place::Kind::kIndex,
            place.slot + (place.kind == Place::Kind::kDerived ? 1 : 0)};
  }

  bool is_index = false;
  std::size_t slot = 0;
};

// With an index's key, a range is one of the keys of the rows that have it.
using OptionalIndexKey = std::optional<std::string_view>;

// It is valid during its visit.
struct VisitedRow {
  using Loader = absl::FunctionRef<absl::StatusOr<TableRowPtr>()>;

  absl::StatusOr<TableRowPtr> Load() const { return row == nullptr ? (*load)() : Borrow(row); }

  std::string_view index_key;  // It is empty in a table.
  std::string_view key;
  const TableRow* row = nullptr;  // It is null if the row is on the disk.
  const Loader* load = nullptr;
};

// A key, and the number of rows before it.
struct Landmark {
  std::string key;
  std::size_t rank = 0;
};

// Immutable and thread-safe. Its calls block and fail only if they read the disk.
class RowSource {
 public:
  using Visit = absl::FunctionRef<bool(const VisitedRow& row)>;

  virtual ~RowSource() = default;

  // Returns null for a missing key. A row in memory is borrowed, so it lives as long as its layer.
  virtual absl::StatusOr<TableRowPtr> Find(std::size_t table, std::string_view key) const = 0;
  // Visits the range until `visit` returns false. Its limit only says how much to read ahead.
  virtual absl::Status Walk(TablePart part, OptionalIndexKey index_key, const Range& range,
                            Visit visit) const = 0;
  virtual absl::StatusOr<std::size_t> Count(TablePart part, OptionalIndexKey index_key,
                                            std::string_view prefix) const = 0;
  // Returns a landmark near `rank` and not after it. It never reads the disk.
  virtual Landmark LandmarkBefore(std::size_t table, std::size_t rank) const = 0;
};

template <class Tree>
struct LayerPart {
  typename Tree::Snapshots own;
  typename Tree::Snapshots hidden;  // The layers below have all of these.
};

struct Layer final : RowSource {
  Layer(std::size_t table_count, std::size_t index_count)
      : tables(table_count), indexes(index_count) {}

  absl::StatusOr<TableRowPtr> Find(std::size_t table, std::string_view key) const override;
  absl::Status Walk(TablePart part, OptionalIndexKey index_key, const Range& range,
                    Visit visit) const override;
  absl::StatusOr<std::size_t> Count(TablePart part, OptionalIndexKey index_key,
                                    std::string_view prefix) const override;
  Landmark LandmarkBefore(std::size_t table, std::size_t rank) const override;

  std::vector<LayerPart<TableTree>> tables;
  std::vector<LayerPart<IndexTree>> indexes;
  std::shared_ptr<const RowSource> below;  // It may be null.
  // All images of a layer share these, one for each table and then for each index. It is null in a
  // layer that lives only for one write.
  std::shared_ptr<std::vector<KnownRuns>> runs_below;
};

}  // namespace engine::inline libhalo
