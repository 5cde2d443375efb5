// The published state of a stream, with its indexes and derived tables, and its bytes in a
// snapshot.

#pragma once

#include "engine/state/view.h"
#include "engine/tables/index_builder.h"

namespace engine::inline libhalo {

class FolderStatus;

struct TableImage final : ProjectionImage {
  // REQUIRES: MakeTableProjection made the stream's projection.
  static const TableImage& In(const View& view, const Stream& stream);

  TableImage(TableSpecPtr of, std::uint64_t of_build)
      : table(std::move(of)),
        build(of_build),
        layer(1 + table->derived.size(), table->indexes.size()),
        index_faults(table->indexes.size()),
        derived_faults(table->derived.size()) {}

  // Returns all rows of the stream's own table. REQUIRES: the table is in memory.
  const TableTree::Snapshots& rows_in_memory() const { return layer.tables.front().own; }
  // Fails as the first stopped row. Its record could have given it any key in any index.
  absl::Status CheckNoneStopped() const {
    return stopped.empty() ? absl::OkStatus() : (*stopped.begin())->fault;
  }
  // It leaves indexes and derived tables out, because processes may declare different ones.
  std::uint64_t StateDigest() const override { return digest; }
  absl::Status Save(const StatePartSink& sink) const override;
  std::uint32_t SavedVersion(std::uint32_t fold_version) const override;
  absl::StatusOr<bool> AgreesWith(Journal& journal, Deadline deadline) const override;
  std::unique_ptr<Projection> Fork() const override;

  TableSpecPtr table;
  std::uint64_t build;           // The states in its snapshots belong to this build.
  Layer layer;                   // It is the uppermost one.
  TableTree::Snapshots stopped;  // The rows of all layers that have a fault.
  std::vector<IndexFaults> index_faults;
  // After an error, the derived table's rows are wrong, and one may have lost its state.
  std::vector<absl::Status> derived_faults;
  std::shared_ptr<const FolderStatus> folder;  // It is null for a table in memory.
  Position last = Position::kBeforeFirst;
  // Why the whole table has stopped. One row may have lost its state or its index keys then.
  absl::Status failure;
  Tx purged = Tx::kBeforeFirst;  // Older snapshots have what a purge has removed.
  Timestamp purged_at;
  std::uint64_t digest = 0;    // The sum of the rows' digests.
  std::uint64_t rebuilds = 0;  // Two images with the same number are of one history.
};

// Visits the rows whose states the index `slot` has refused, each with its kDataLoss, until `visit`
// returns false.
absl::Status VisitRefusedRows(
    const RowSource& rows, std::size_t slot,
    absl::FunctionRef<bool(const TableRow& row, const absl::Status& why)> visit);

// Save writes the stream's rows, and then a heading and the rows of each derived table.
std::string HeadingOf(const Stream& derived);
bool IsHeading(std::string_view part);
// Save cuts a long row into pieces, and ends them with an empty one. Returns the bytes of a piece,
// or nothing for any other part.
std::optional<std::string_view> PieceIn(std::string_view part);
// Fails with kDataLoss.
absl::StatusOr<TableRow> LoadRow(const Stream& table, std::string_view part);

}  // namespace engine::inline libhalo
