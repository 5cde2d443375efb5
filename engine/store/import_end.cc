#include "engine/store/import_end.h"

#include "engine/base/status_macros.h"

namespace engine::inline libhalo {
namespace {

// The row's value is the text of the checkpoint, and its number is the time in microseconds.
constexpr char kImportEndKey[] = "import-end";

}  // namespace

absl::StatusOr<ImportEnd> ImportEnd::Read(KeyValue& rows, Deadline deadline) {
  ASSIGN_OR_RETURN(const std::optional<Entry> row, rows.Get(kImportEndKey, deadline));
  if (!row) {
    return ImportEnd();
  }
  const absl::StatusOr<MergedCheckpoint> parsed = MergedCheckpoint::Parse(row->value);
  if (!parsed.ok()) {
    return absl::DataLossError(std::string("the key-value row ") + kImportEndKey + " is damaged");
  }
  return ImportEnd{*parsed, {row->number}};
}

SideRow ImportEnd::ToRow() const {
  return {std::string(kImportEndKey), streams.ToString(), at.micros, std::monostate()};
}

}  // namespace engine::inline libhalo
