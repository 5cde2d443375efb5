#include "projections/documents.h"

#include <optional>
#include <utility>

#include <absl/strings/str_format.h>

#include "engine/base/bytes.h"
#include "engine/base/checksum.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "projections/saved_text.h"
#include "schemas/codec.h"

namespace projections {
namespace {

std::string EncodeDocument(const engine::DocumentId& id, std::string_view text,
                           const std::string& lease_name, std::uint64_t token) {
  flatbuffers::FlatBufferBuilder body;
  const auto kind = body.CreateString(id.kind);
  const auto name = body.CreateString(id.name);
  const auto bytes =
      body.CreateVector(reinterpret_cast<const std::uint8_t*>(text.data()), text.size());
  const auto lease = body.CreateString(lease_name);
  return schemas::Encode(body, schemas::CreateDocument(body, kind, name, bytes, lease, token));
}

template <class Table>
engine::DocumentId IdOf(const Table& table) {
  return {std::string(schemas::Text(table.kind())), std::string(schemas::Text(table.name()))};
}

// Refuses what is not of the version that was expected, and notes what was looked at.
absl::Status JudgeVersion(engine::StreamId stream, const DocumentsImage& image,
                          const DocumentWrite& write, engine::Footprint& footprint) {
  RETURN_IF_ERROR(engine::CheckDocumentId(write.id));
  const std::string fact =
      absl::StrFormat("document/%d/%s", engine::Raw(stream), engine::DocumentKey(write.id));
  footprint.Read(fact);
  const Document* document = image.Find(write.id);
  const engine::Position found = document == nullptr ? engine::kNoVersion : document->version;
  if (!GUARD("documents.version", found == write.expected)) {
    return engine::VersionConflictError(write.id, write.expected, found);
  }
  footprint.Write(fact);
  return absl::OkStatus();
}

engine::Proposal ProposalOf(engine::StreamId stream, const DocumentWrite& write,
                            std::uint16_t flags, std::string payload) {
  engine::Proposal proposal;
  proposal.records.push_back({.stream = stream,
                              .key = engine::DocumentKey(write.id),
                              .previous = write.expected,
                              .flags = flags,
                              .payload = std::move(payload)});
  return proposal;
}

}  // namespace

Document::Document(const engine::Record& record, const schemas::Document& state)
    : id(IdOf(state)),
      version(record.position),
      at(record.at),
      body(reinterpret_cast<const char*>(state.body()->data()), state.body()->size()),
      lease(schemas::Text(state.lease())),
      token(state.token()) {}

std::uint64_t Document::digest() const {
  std::string part;
  DocumentTable::Save(*this, part);
  return engine::Checksum64(part);
}

std::string DocumentTable::KeyOf(const State& state) {
  return engine::DocumentKey(IdOf(state));
}

std::string DocumentStream::KeyOf(const Tombstone& tombstone) {
  return engine::DocumentKey(IdOf(tombstone));
}

void DocumentTable::Save(const Document& document, std::string& part) {
  AppendText(document.id.kind, part);
  AppendText(document.id.name, part);
  AppendText(document.lease, part);
  engine::AppendU64(document.token, part);
  engine::AppendU64(engine::Raw(document.version), part);
  engine::AppendU64(static_cast<std::uint64_t>(document.at.micros), part);
  part += document.body;
}

absl::StatusOr<engine::Record> DocumentStream::Restore(std::string_view part) {
  constexpr std::size_t kNumbers = 24;
  const std::optional<std::string> kind = TakeText(part);
  const std::optional<std::string> name = TakeText(part);
  const std::optional<std::string> lease = TakeText(part);
  if (!kind || !name || !lease || part.size() < kNumbers) {
    return absl::DataLossError("a saved document is cut off");
  }
  engine::Record record;
  record.position = engine::Position{engine::ReadU64(part.substr(8))};
  record.at = {static_cast<std::int64_t>(engine::ReadU64(part.substr(16)))};
  record.payload = engine::Payload(
      EncodeDocument({*kind, *name}, part.substr(kNumbers), *lease, engine::ReadU64(part)));
  return record;
}

absl::StatusOr<engine::Proposal> ProposeDocument(const engine::InTerm& term,
                                                 engine::StreamId stream,
                                                 const DocumentsImage& image,
                                                 const DocumentWrite& write,
                                                 engine::Footprint& footprint) {
  if (write.body.size() > engine::kMaxDocumentBytes) {
    return absl::InvalidArgumentError(
        absl::StrFormat("a document of %d bytes is over the limit", write.body.size()));
  }
  RETURN_IF_ERROR(JudgeVersion(stream, image, write, footprint));
  return ProposalOf(stream, write, 0,
                    EncodeDocument(write.id, write.body, term.fence().lease, term.fence().token));
}

absl::StatusOr<engine::Proposal> ProposeDocumentRemoval(const engine::InTerm& term,
                                                        engine::StreamId stream,
                                                        const DocumentsImage& image,
                                                        const DocumentWrite& write,
                                                        engine::Footprint& footprint) {
  RETURN_IF_ERROR(JudgeVersion(stream, image, write, footprint));
  if (write.expected == engine::kNoVersion) {
    return engine::VersionConflictError(write.id, write.expected, engine::kNoVersion);
  }
  flatbuffers::FlatBufferBuilder body;
  const auto kind = body.CreateString(write.id.kind);
  const auto name = body.CreateString(write.id.name);
  const auto lease = body.CreateString(term.fence().lease);
  return ProposalOf(stream, write, engine::kTombstone,
                    schemas::Encode(body, schemas::CreateDocumentTombstone(body, kind, name, lease,
                                                                           term.fence().token)));
}

}  // namespace projections
