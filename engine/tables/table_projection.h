// The projection of every stream that engine/table.h describes. It publishes a TableImage.

#pragma once

#include <list>
#include <set>

#include "engine/tables/rows_builder.h"
#include "engine/tables/table_image.h"

namespace engine::inline libhalo {

// A table's projection, in memory or on disk. The importer asks it for faults after each write.
class ProjectionWithModels : public Projection {
 public:
  // Returns whether an image would now have a failure, a clash, or a refusal of an index or a
  // derived table. Unlike Publish, it makes the next record copy no node of a tree.
  virtual bool HasFaults() = 0;
};

// It folds records into the uppermost layer. By itself it keeps all rows there.
class TableProjection final : public ProjectionWithModels {
 public:
  // It gets each row that a record has made, and whether the layer had no row with that key.
  using RowObserver =
      std::function<void(const Stream& table, const TableRow& row, const Record&, bool is_first)>;

  // Nobody asks for the clashes of a fork.
  explicit TableProjection(TableImage image, bool counts_clashes = true);

  StreamId stream() const override { return table().stream.id(); }
  std::uint32_t fold_version() const override;
  absl::Status Apply(const Record& record) override;
  std::shared_ptr<const ProjectionImage> Publish() override { return PublishImage(); }
  absl::Status Load(std::string_view part) override;
  absl::Status CheckLoaded() const override;
  void Reset() override;
  bool HasFaults() override;

  // A table on disk needs the calls from here on.
  std::shared_ptr<const TableImage> PublishImage();
  // Goes on from `image`, with an empty layer above `below`, which has all rows of that image.
  void BeginLayer(TableImage image, std::shared_ptr<const RowSource> below);
  // REQUIRES: it has the same rows as the present one.
  void SetBelow(std::shared_ptr<const RowSource> below) { image_.layer.below = std::move(below); }
  // REQUIRES: it has no bytes, or there are no rows yet.
  void SetSeenKeys(SeenKeys seen) { seen_ = std::move(seen); }
  // Takes a row that was folded elsewhere, and has no index keys yet. REQUIRES: its key is new.
  void AddRow(std::size_t slot, TableRowPtr row);
  // These two are the halves of Apply. The first takes all records in their order. The second takes
  // them later, and needs the order only within a key. `follows_record` says that the last call
  // here was for the same key. It returns the new row, which the observer does not get. After an
  // error, Reset.
  absl::Status ApplyToDerived(const Record& record);
  absl::StatusOr<const TableRow*> ApplyToOwn(const Record& record, bool follows_record);
  void SetRowObserver(RowObserver observer) { observer_ = std::move(observer); }
  // Gives the changed rows their index entries now, and not only in the next image.
  void SettleIndexes();
  // Returns an estimate of the memory for the layer's hidden rows and its settled index entries.
  std::size_t bytes_beside_rows() const { return bytes_beside_rows_; }

 private:
  const TableSpec& table() const { return *image_.table; }
  const Stream::Definition& definition() const { return table().stream.definition(); }

  void TakeTreesOfImage();
  absl::Status CheckKind(const Record& record) const;
  absl::Status Fold(const Record& record, bool folds_own = true);
  void StopDerived(std::size_t slot, Position position, const absl::Status& why);
  // Returns the key's new row, or null after a tombstone.
  absl::StatusOr<const TableRow*> FoldOwn(const Record& record, const RowObserver& observer,
                                          bool is_unshared = false);
  absl::Status FoldDerived(std::size_t slot, const Record& event);
  // Returns `own`, the key's row in this layer. If that is null, it hides and returns a lower one.
  absl::StatusOr<TableRowPtr> RowBefore(std::size_t slot, const TableRow* own,
                                        std::string_view key);
  bool IsUnshared(const TableRow* row) const;
  absl::StatusOr<TableRowPtr> RowAfter(const TableRow* before, const Record& record,
                                       bool is_unshared) const;
  void Replace(const TableRow* before, TableRowPtr after);
  void Reindex(const TableRow* before, const TableRow* after);

  const bool counts_clashes_;
  TableImage image_;                 // Only its copies have trees.
  std::vector<RowsBuilder> tables_;  // They have the slots of TablePart.
  TableTree stopped_;
  std::vector<Position> derived_stops_;  // The records that have caused the derived faults.
  std::list<IndexBuilder> indexes_;
  SeenKeys seen_;
  RowObserver observer_;
  std::size_t bytes_beside_rows_ = 0;
  Position published_ = Position::kBeforeFirst;  // No image has a row that lies after this.
  std::set<std::string> loaded_headings_;
  std::size_t loading_ = 0;  // The slot of the table whose rows Load gets.
  std::string pieces_;       // Load has got this much of a long row.
};

}  // namespace engine::inline libhalo
