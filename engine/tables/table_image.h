// The published state of a stream, with its indexes and derived tables, and its bytes in a
// snapshot.

#pragma once

#include "engine/state/view.h"
#include "engine/tables/index_tree.h"

namespace engine::inline libhalo {

struct DerivedImage {
  TableTree::Snapshots rows;
  // If this is an error, the rows are wrong, and one may have lost its state.
  absl::Status fault;
};

struct TableImage final : ProjectionImage {
  // REQUIRES: MakeTableProjection made the stream's projection.
  static const TableImage& In(const View& view, const Stream& stream);

  TableImage(TableSpecPtr of, std::uint64_t of_build)
      : table(std::move(of)),
        build(of_build),
        indexes(table->indexes.size()),
        derived(table->derived.size()) {}

  const TableRow* Find(std::string_view key) const { return FindRowIn(rows, key); }
  // Fails as the first stopped row. Its record could have given it any key in any index.
  absl::Status CheckNoneStopped() const {
    return stopped.empty() ? absl::OkStatus() : (*stopped.begin())->fault;
  }
  // It leaves indexes and derived tables out, because processes may declare different ones.
  std::uint64_t StateDigest() const override { return digest; }
  absl::Status Save(const StatePartSink& sink) const override;
  std::uint32_t SavedVersion(std::uint32_t fold_version) const override;
  std::unique_ptr<Projection> Fork() const override;

  TableSpecPtr table;
  std::uint64_t build;  // The states in its snapshots belong to this build.
  TableTree::Snapshots rows;
  TableTree::Snapshots stopped;  // The rows that have a fault.
  std::vector<IndexImage> indexes;
  std::vector<DerivedImage> derived;
  Position last = Position::kBeforeFirst;
  // Why the whole table has stopped. One row may have lost its state or its index keys then.
  absl::Status failure;
  Tx purged = Tx::kBeforeFirst;  // Older snapshots have what a purge has removed.
  Timestamp purged_at;
  std::uint64_t digest = 0;    // The sum of the rows' digests.
  std::uint64_t rebuilds = 0;  // Two images with the same number are of one history.
};

// Save writes the stream's rows, and then a heading and the rows of each derived table.
std::string HeadingOf(const Stream& derived);
bool IsHeading(std::string_view part);
// Save cuts a long row into pieces, and ends them with an empty one. Returns the bytes of a piece,
// or nothing for any other part.
std::optional<std::string_view> PieceIn(std::string_view part);
// Fails with kDataLoss.
absl::StatusOr<TableRow> LoadRow(const Stream& table, std::string_view part);

}  // namespace engine::inline libhalo
