#include "engine/tables/disk/deferred_records.h"

#include <cstring>

#include "engine/base/status_macros.h"
#include "engine/tables/disk/disk_tables.h"
#include "engine/tables/disk/disk_values.h"

namespace engine::inline libhalo {
namespace {

// A value begins with one of these.
constexpr char kDeferredRow = 'r';
constexpr char kDeferredRecord = 'e';

// This many times the spill file's size stays free, for the table's files and for a second merge.
constexpr std::uint64_t kFreeBytesPerSpilledByte = 2;

// Visits the fields that are saved before the payload. A replay's records have no metadata.
void VisitFixedFields(auto& record, const auto& visit) {
  visit(record.position);
  visit(record.tx);
  visit(record.previous);
  visit(record.flags);
  visit(record.at.micros);
  visit(record.checksum);
  visit(record.digest);
}

// It leaves the stream and the key as they are.
void ReadDeferredRecord(std::string_view value, Record& record) {
  VisitFixedFields(record, [&value](auto& field) {
    std::memcpy(&field, value.data(), sizeof field);
    value.remove_prefix(sizeof field);
  });
  record.payload = Payload(value);
}

}  // namespace

DeferredRecords::DeferredRecords(const TableSpec& table, const std::string& folder,
                                 std::size_t memory)
    : table_(table), folder_(folder), sorter_(*table.disk->spill_disk, folder, memory) {}

absl::Status DeferredRecords::AddRow(const TableRow& row) {
  ASSIGN_OR_RETURN(const std::string saved, EncodeDiskRow(table_.stream, row));
  value_.assign(1, kDeferredRow).append(saved);
  return AddValue(row.key);
}

absl::Status DeferredRecords::Add(const Record& record) {
  value_.assign(1, kDeferredRecord);
  VisitFixedFields(record, [this](const auto& field) {
    value_.append(reinterpret_cast<const char*>(&field), sizeof field);
  });
  value_.append(record.payload.view());
  return AddValue(record.key);
}

absl::Status DeferredRecords::AddValue(std::string_view key) {
  const std::uint64_t before = sorter_.file_bytes();
  RETURN_IF_ERROR(sorter_.Add(key, value_));
  if (const std::uint64_t spilled = sorter_.file_bytes(); spilled != before) {
    is_full_ = table_.disk->free_bytes(folder_) / kFreeBytesPerSpilledByte < spilled;
  }
  return absl::OkStatus();
}

absl::Status DeferredRecords::Drain(const Taker& taker, const std::atomic<bool>* cancelled) && {
  Record record;
  record.stream = table_.stream.id();
  bool follows_record = false;
  const auto take = [&](std::string_view key, std::string_view value) -> absl::Status {
    if (key != record.key) {
      RETURN_IF_ERROR(taker.before_key());
      record.key = key;
      follows_record = false;
    }
    if (value.front() == kDeferredRecord) {
      ReadDeferredRecord(value.substr(1), record);
      return taker.record(record, std::exchange(follows_record, true));
    }
    ASSIGN_OR_RETURN(TableRowPtr row, DecodeDiskRow(table_.stream, key, value.substr(1)));
    row->index_keys.clear();
    row->index_fault = absl::OkStatus();
    taker.row(std::move(row));
    return absl::OkStatus();
  };
  return std::move(sorter_).Drain(take, [cancelled] {
    return cancelled != nullptr && cancelled->load(std::memory_order_relaxed)
               ? absl::CancelledError("the replay was cancelled")
               : absl::OkStatus();
  });
}

}  // namespace engine::inline libhalo
