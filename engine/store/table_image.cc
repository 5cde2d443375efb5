#include "engine/store/table_image.h"

#include "engine/base/bytes.h"
#include "engine/base/status_message.h"
#include "engine/store/user_code.h"

namespace engine::inline libhalo {
namespace {

// A saved row has its position, digest, number of records and key length, its key and its state.
constexpr std::size_t kSavedRowHeadBytes = 4 * sizeof(std::uint64_t);

// No row has such a key length, so a release without derived tables refuses the snapshot.
std::string HeadingMark() {
  return std::string(kSavedRowHeadBytes, '\xFF');
}

absl::Status SaveRows(const Stream& table, const TableTree::Snapshots& rows,
                      const StatePartSink& sink) {
  return RunUserCode(AllowedCalls::kNone, [&] {
    for (const TableRowPtr& row : rows) {
      const std::string state = table.definition().save(row->state.get());
      if (state.size() > kMaxRecordBytes) {
        return absl::InvalidArgumentError("a saved state of " + table.name() + " exceeds 1 MiB");
      }
      std::string part;
      AppendU64(Raw(row->position), part);
      AppendU64(Raw(row->digest), part);
      AppendU64(row->records, part);
      AppendU64(row->key.size(), part);
      RETURN_IF_ERROR(sink(part.append(row->key).append(state)));
    }
    return absl::OkStatus();
  });
}

}  // namespace

const TableImage& TableImage::In(const View& view, const Stream& stream) {
  return static_cast<const TableImage&>(*view.Find(stream.id())->image);
}

absl::Status TableImage::Save(const StatePartSink& sink) const {
  RETURN_IF_ERROR(failure);
  RETURN_IF_ERROR(CheckNoneStopped());
  RETURN_IF_ERROR(SaveRows(table->stream, rows, sink));
  for (std::size_t i = 0; i < derived.size(); ++i) {
    RETURN_IF_ERROR(derived[i].fault);
    RETURN_IF_ERROR(sink(HeadingOf(table->derived[i])));
    RETURN_IF_ERROR(SaveRows(table->derived[i], derived[i].rows, sink));
  }
  return absl::OkStatus();
}

std::string HeadingOf(const Stream& derived) {
  std::string heading = HeadingMark();
  AppendU32(derived.definition().version, heading);
  return heading + derived.name();
}

bool IsHeading(std::string_view part) {
  return part.starts_with('\xFF') && part.starts_with(HeadingMark());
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
  const absl::Status loaded = RunUserCode(AllowedCalls::kNone, [&]() -> absl::Status {
    ASSIGN_OR_RETURN(row.state, table.definition().load(part));
    return absl::OkStatus();
  });
  if (!loaded.ok()) {
    return absl::DataLossError(MessageOf(loaded));
  }
  return row;
}

}  // namespace engine::inline libhalo
