#include "api/import/journal_builder.h"

#include "api/common/json.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "schemas/codec.h"
#include "schemas/document_generated.h"

namespace api::importing {

absl::Status JournalBuilder::Add(engine::RecordDraft draft) {
  if (draft.key.size() > engine::kMaxKeyBytes || draft.payload.size() > engine::kMaxRecordBytes) {
    return absl::InvalidArgumentError("the record " +
                                      CanonicalJson(JsonValue(draft.key.substr(0, 80))) +
                                      " is over 1 MiB, or its key is over 512 bytes");
  }
  const std::size_t cost = engine::RowCost(draft.key.size(), draft.payload.size());
  if (!GUARD("import.transaction-size", bytes_ + cost <= engine::kMaxTransactionBytes)) {
    RETURN_IF_ERROR(Flush());
  }
  bytes_ += cost;
  engine::StreamCursor& end = ends_[draft.stream];
  engine::Record record{.stream = draft.stream,
                        .position = Next(end.position),
                        .tx = tx_,
                        .key = std::move(draft.key),
                        .at = now_,
                        .payload = engine::Payload(draft.payload)};
  record.checksum = RowChecksum(record);
  record.digest = ChainDigest(end.digest, record);
  end = {record.stream, record.position, record.digest};
  records_.push_back(std::move(record));
  return absl::OkStatus();
}

absl::Status JournalBuilder::AddAtFloor(engine::RecordDraft draft, engine::Position position) {
  ends_[draft.stream].position = engine::Position{Raw(position) - 1};
  RETURN_IF_ERROR(Add(std::move(draft)));
  const engine::Record& row = records_.back();
  return sink_.SetFloor(row.stream, {row.position, row.digest, 1, row.checksum});
}

absl::Status JournalBuilder::AddDocument(engine::StreamId stream, const engine::DocumentId& id,
                                         std::string_view body) {
  RETURN_IF_ERROR(engine::CheckDocumentId(id));
  flatbuffers::FlatBufferBuilder builder;
  const std::vector<std::uint8_t> bytes(body.begin(), body.end());
  const auto document = schemas::CreateDocumentDirect(builder, id.kind.c_str(), id.name.c_str(),
                                                      &bytes, kImportActor);
  return Add({.stream = stream,
              .key = engine::DocumentKey(id),
              .payload = schemas::Encode(builder, document)});
}

absl::Status JournalBuilder::Flush() {
  if (records_.empty()) {
    return absl::OkStatus();
  }
  tx_ = Next(tx_);
  bytes_ = 0;
  return sink_.AddRecords(std::exchange(records_, {}));
}

}  // namespace api::importing
