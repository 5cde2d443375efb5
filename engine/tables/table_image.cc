#include "engine/tables/table_image.h"

#include <absl/strings/str_format.h>

#include "engine/base/bytes.h"
#include "engine/base/checksum.h"
#include "engine/base/guard.h"
#include "engine/base/status_message.h"
#include "engine/tables/state_sample.h"

namespace engine::inline libhalo {
namespace {

// A saved row has its position, digest, number of records and key length, its key and its state.
constexpr std::size_t kSavedRowHeadBytes = 4 * sizeof(std::uint64_t);

// No row has such a key length, so a release without derived tables refuses the snapshot.
std::string HeadingMark() {
  return std::string(kSavedRowHeadBytes, '\xFF');
}

std::string PieceMark() {
  return std::string(kSavedRowHeadBytes, '\xFE');
}

absl::Status SaveInPieces(std::string_view row, const StatePartSink& sink) {
  for (std::size_t done = 0; done < row.size(); done += kMaxRecordBytes) {
    RETURN_IF_ERROR(sink(PieceMark().append(row.substr(done, kMaxRecordBytes))));
  }
  return sink(PieceMark());
}

absl::Status SaveRows(const Stream& table, const TableTree::Snapshots& rows,
                      const StatePartSink& sink) {
  for (const TableRowPtr& row : rows) {
    const absl::StatusOr<std::string> state = SaveState(table, *row);
    if (!state.ok()) {
      return UnsavedStateError(table, *row, state.status());
    }
    std::string part;
    AppendU64(Raw(row->position), part);
    AppendU64(Raw(row->digest), part);
    AppendU64(row->records, part);
    AppendU64(row->key.size(), part);
    part.append(row->key).append(*state);
    RETURN_IF_ERROR(part.size() <= kMaxRecordBytes ? sink(part) : SaveInPieces(part, sink));
  }
  return absl::OkStatus();
}

// The keys of persons are replayed at each start, so that an erasure need not replace any snapshot.
bool IsLeftOutOfSnapshots(const TableSpec& table) {
  return table.disk != nullptr ||
         GUARD_AGAINST("library.keys-in-no-snapshot", table.stream.definition().holds_person_keys);
}

bool BelongsToOneBuild(const Stream& table) {
  return table.definition().spec.keyed && !table.definition().reuse_across_builds;
}

}  // namespace

const TableImage& TableImage::In(const View& view, const Stream& stream) {
  return static_cast<const TableImage&>(*view.Find(stream.id())->image);
}

absl::Status TableImage::Save(const StatePartSink& sink) const {
  if (IsLeftOutOfSnapshots(*table)) {
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(failure);
  RETURN_IF_ERROR(CheckNoneStopped());
  RETURN_IF_ERROR(SaveRows(table->stream, rows_in_memory(), sink));
  for (std::size_t i = 0; i < table->derived.size(); ++i) {
    RETURN_IF_ERROR(derived_faults[i]);
    RETURN_IF_ERROR(sink(HeadingOf(table->derived[i])));
    RETURN_IF_ERROR(SaveRows(table->derived[i], layer.tables[1 + i].own, sink));
  }
  return absl::OkStatus();
}

// The highest bit sets such a version apart from every fold version.
std::uint32_t TableImage::SavedVersion(std::uint32_t fold_version) const {
  if (IsLeftOutOfSnapshots(*table)) {
    return kSavedElsewhere;
  }
  if (GUARD("library.own-build", !BelongsToOneBuild(table->stream) &&
                                     std::ranges::none_of(table->derived, BelongsToOneBuild))) {
    return fold_version;
  }
  std::string both;
  AppendU64(build, both);
  AppendU32(fold_version, both);
  return static_cast<std::uint32_t>(Checksum64(both)) | 1U << 31;
}

absl::StatusOr<bool> TableImage::AgreesWith(Journal& journal, Deadline deadline) const {
  const Stream::Definition& defined = table->stream.definition();
  if (!defined.holds_events || !defined.reuse_across_builds || last == Position::kBeforeFirst) {
    return true;
  }
  return SampleFoldsAlike(*table, layer, last, journal, deadline);
}

absl::Status VisitRefusedRows(
    const RowSource& rows, std::size_t slot,
    absl::FunctionRef<bool(const TableRow& row, const absl::Status& why)> visit) {
  absl::StatusOr<TableRowPtr> row = TableRowPtr();
  RETURN_IF_ERROR(rows.Walk({true, slot}, "", {}, [&](const VisitedRow& entry) {
    row = entry.Load();
    return row.ok() && visit(**row, absl::DataLossError(absl::StrFormat(
                                        "an index refuses the state after record %d: %s",
                                        Raw((*row)->position), MessageOf((*row)->index_fault))));
  }));
  return row.status();
}

std::string HeadingOf(const Stream& derived) {
  std::string heading = HeadingMark();
  AppendU32(derived.definition().version, heading);
  return heading + derived.name();
}

bool IsHeading(std::string_view part) {
  return part.starts_with('\xFF') && part.starts_with(HeadingMark());
}

std::optional<std::string_view> PieceIn(std::string_view part) {
  const bool is_piece = part.starts_with('\xFE') && part.starts_with(PieceMark());
  return is_piece ? std::optional(part.substr(kSavedRowHeadBytes)) : std::nullopt;
}

absl::StatusOr<TableRow> LoadRow(const Stream& table, std::string_view part) {
  if (!table.definition().load || part.size() < kSavedRowHeadBytes ||
      ReadU64(part.substr(24)) > part.size() - kSavedRowHeadBytes) {
    return absl::DataLossError("a saved row is cut off");
  }
  TableRow row{std::string(part.substr(kSavedRowHeadBytes, ReadU64(part.substr(24)))),
               Position{ReadU64(part)}, Digest{ReadU64(part.substr(8))}, ReadU64(part.substr(16)),
               nullptr};
  part.remove_prefix(kSavedRowHeadBytes + row.key.size());
  absl::StatusOr<Stream::Definition::State> state = LoadState(table, part);
  if (!state.ok()) {
    return absl::DataLossError(MessageOf(state.status()));
  }
  row.state = *std::move(state);
  return row;
}

}  // namespace engine::inline libhalo
