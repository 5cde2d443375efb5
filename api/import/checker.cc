#include "api/import/checker.h"

#include <absl/strings/str_format.h>

#include "engine/base/checksum.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "schemas/streams.h"

namespace api::importing {
namespace {

bool HoldsDocuments(engine::StreamId stream) {
  return stream == schemas::kDocumentsStream || stream == schemas::kControllerStateStream;
}

}  // namespace

absl::Status AuditChain::Add(const engine::AuditEntry& entry, std::string_view payload) {
  if (Raw(entry.seq) != total + 1) {
    return absl::DataLossError(
        absl::StrFormat("seq %d stands where seq %d belongs", Raw(entry.seq), total + 1));
  }
  if (!GUARD("import.audit-link", entry.prev == head)) {
    return absl::DataLossError(
        absl::StrFormat("prev of seq %d is not the hash of the entry before", Raw(entry.seq)));
  }
  start.Take(entry);
  redactions.Take(++total, entry.what, payload);
  head = projections::AuditLink(payload);
  return absl::OkStatus();
}

Checker::Checker(std::vector<std::unique_ptr<engine::Projection>> projections,
                 engine::LoadSink* next)
    : LoadChecker(next) {
  for (const engine::StreamSpec& spec : schemas::Streams()) {
    streams_.try_emplace(spec.id);
  }
  for (auto& projection : projections) {
    streams_[projection->stream()].projection.swap(projection);
  }
}

absl::Status Checker::Inspect(const engine::Record& record) {
  Stream& stream = streams_[record.stream];
  absl::Status status;
  if (record.stream == schemas::kAuditStream) {
    const auto entry = engine::DecodeAuditEntry(record.payload.view());
    if (entry.ok() && rows_of(record.stream) == 1) {
      audit_ = {Raw(record.position) - 1, entry->prev};  // Finish judges a late start.
    }
    status = entry.ok() ? audit_.Add(*entry, record.payload.view()) : entry.status();
  } else if (stream.projection != nullptr) {
    status = stream.projection->Apply(record);
  }
  if (HoldsDocuments(record.stream)) {
    const std::string key(record.key);
    stream.documents[key] = (record.flags & engine::RecordFlag::kTombstone) != 0
                                ? 0
                                : engine::Checksum64(record.payload.view());
  }
  return status;
}

std::vector<std::pair<std::string, std::uint64_t>> Checker::StateDigests() {
  std::vector<std::pair<std::string, std::uint64_t>> digests;
  for (const engine::StreamSpec& spec : schemas::Streams()) {
    const Stream& stream = streams_[spec.id];
    // The lineage is random, so two imports of the same data would differ in it.
    if (stream.projection != nullptr && rows_of(spec.id) > 0 &&
        spec.id != schemas::kLineageStream) {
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
  RETURN_IF_ERROR(LoadChecker::Finish());
  RETURN_IF_ERROR(audit_.redactions.Check());
  return audit_.start.Check();
}

}  // namespace api::importing
