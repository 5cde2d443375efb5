#include "api/import/checker.h"

#include "engine/backend/row_damage.h"
#include "engine/base/checksum.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "schemas/streams.h"

namespace api::importing {
namespace {

bool HoldsDocuments(engine::StreamId stream) {
  return stream == schemas::kDocumentsStream || stream == schemas::kControllerStateStream;
}

}  // namespace

absl::Status AuditChain::Add(const engine::AuditEntry& entry, std::string hash) {
  if (Raw(entry.seq) != total + 1) {
    return absl::DataLossError(
        absl::StrFormat("seq %d stands where seq %d belongs", Raw(entry.seq), total + 1));
  }
  if (!GUARD("import.audit-link", entry.prev == head)) {
    return absl::DataLossError(
        absl::StrFormat("prev of seq %d is not the hash of the entry before", Raw(entry.seq)));
  }
  start.Take(entry);
  ++total;
  head = std::move(hash);
  return absl::OkStatus();
}

Checker::Checker(std::vector<std::unique_ptr<engine::Projection>> projections,
                 engine::LoadSink* next)
    : next_(next) {
  for (const engine::StreamSpec& spec : schemas::Streams()) {
    streams_[spec.id].end.stream = spec.id;
  }
  for (auto& projection : projections) {
    streams_[projection->stream()].projection.swap(projection);
  }
}

absl::Status Checker::SetFloor(engine::StreamId stream, const engine::Floor& floor) {
  streams_[stream].floor.emplace(floor);
  return next_ == nullptr ? absl::OkStatus() : next_->SetFloor(stream, floor);
}

absl::Status Checker::AddRecords(const std::vector<engine::Record>& records) {
  for (const engine::Record& record : records) {
    RETURN_IF_ERROR(Check(record));
  }
  return next_ == nullptr ? absl::OkStatus() : next_->AddRecords(records);
}

absl::Status Checker::AddRows(const engine::SideTable& table,
                              std::span<const engine::SideRow> rows) {
  tables_[&table] += rows.size();
  return next_ == nullptr ? absl::OkStatus() : next_->AddRows(table, rows);
}

absl::Status Checker::Check(const engine::Record& record) {
  Stream& stream = streams_[record.stream];
  if (!GUARD("import.checksum", record.checksum == RowChecksum(record))) {
    return Damage(record, "the checksum does not match the row");
  }
  if (stream.floor && stream.floor->Covers(record.position)) {
    RETURN_IF_ERROR(stream.floor->Take(record, stream.end));
    compacted_ = std::max(compacted_, record.tx);
  } else if (record.position != Next(stream.end.position) ||
             record.digest != ChainDigest(stream.end.digest, record)) {
    return Damage(record, "the row does not continue the rows before");
  }
  stream.end = {record.stream, record.position, record.digest};
  ++stream.rows;
  transactions_.resize(std::max(transactions_.size(), Raw(record.tx) + 1));
  transactions_[Raw(record.tx)] = true;
  absl::Status status;
  if (record.stream == schemas::kAuditStream) {
    const auto entry = engine::DecodeAuditEntry(record.payload.view());
    if (entry.ok() && stream.rows == 1) {
      audit_ = {Raw(record.position) - 1, entry->prev};  // Finish judges a late start.
    }
    status =
        entry.ok() ? audit_.Add(*entry, engine::AuditHash(record.payload.view())) : entry.status();
  } else if (stream.projection != nullptr) {
    status = stream.projection->Apply(record);
  }
  if (HoldsDocuments(record.stream)) {
    const std::string key(record.key);
    stream.documents[key] = (record.flags & engine::RecordFlag::kTombstone) != 0
                                ? 0
                                : engine::Checksum64(record.payload.view());
  }
  return status.ok() ? status : Damage(record, engine::MessageOf(status));
}

std::vector<std::pair<std::string, std::uint64_t>> Checker::StateDigests() {
  std::vector<std::pair<std::string, std::uint64_t>> digests;
  for (const engine::StreamSpec& spec : schemas::Streams()) {
    const Stream& stream = streams_[spec.id];
    // The lineage is random, so two imports of the same data would differ in it.
    if (stream.projection != nullptr && stream.rows > 0 && spec.id != schemas::kLineageStream) {
      std::uint64_t digest =
          HoldsDocuments(spec.id) ? 0 : stream.projection->Publish()->StateDigest();
      for (const auto& [key, checksum] : stream.documents) {
        digest += checksum;
      }
      digests.emplace_back(spec.name, digest);
    }
  }
  return digests;
}

absl::Status Checker::Finish() const {
  for (const auto& [id, stream] : streams_) {
    if (stream.floor && !stream.floor->complete()) {
      return absl::DataLossError(absl::StrFormat("stream %d lacks the row at its floor", Raw(id)));
    }
  }
  for (std::size_t tx = Raw(compacted_) + 1; tx < transactions_.size(); ++tx) {
    if (!transactions_[tx]) {
      return absl::DataLossError(absl::StrFormat("transaction %d is missing", tx));
    }
  }
  return audit_.start.Check();
}

}  // namespace api::importing
