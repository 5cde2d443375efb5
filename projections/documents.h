// Documents: the newest state of each document of one stream (engine/documents.h), and the only
// ways to propose a change of one. Two streams have documents: `documents` and `controller-state`.

#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include "engine/write/command.h"
#include "engine/write/documents.h"
#include "engine/write/fenced.h"
#include "projections/keyed/image.h"
#include "schemas/document_generated.h"
#include "schemas/streams.h"

namespace projections {

// Immutable.
struct Document {
  Document(const engine::Record& record, const schemas::Document& state);
  // The checksum of its saved form.
  std::uint64_t digest() const;

  engine::DocumentId id;
  engine::Position version = engine::kNoVersion;
  engine::Timestamp at;
  std::string body;
  std::string lease;  // The term that wrote it.
  std::uint64_t token = 0;
};

// A document keeps its record's time, so it has a saved form of its own.
struct DocumentTable : TableSpec<schemas::Document, Document> {
  static std::string KeyOf(const State& state);
  static void Save(const Document& document, std::string& part);
};
struct DocumentStream : KeyedStreamSpec<schemas::DocumentTombstone, DocumentTable> {
  static constexpr std::string_view kNoun = "document";
  static std::string KeyOf(const Tombstone& tombstone);
  static absl::StatusOr<engine::Record> Restore(std::string_view part);
};

// The documents of one stream at one position. Immutable; thread-safe.
class DocumentsImage : public KeyedImage<DocumentStream> {
 public:
  static constexpr engine::Freshness kNeeds = engine::Freshness::kLatest;

  // Null when there is none of that name. Lives as long as the image.
  const Document* Find(const engine::DocumentId& id) const {
    return Lookup<DocumentTable>(engine::DocumentKey(id));
  }
};

// Which stream an image is of, by type, so that a view can be asked for it.
class Documents final : public DocumentsImage {
 public:
  static constexpr engine::StreamId kStream = schemas::kDocumentsStream;
};
class ControllerState final : public DocumentsImage {
 public:
  static constexpr engine::StreamId kStream = schemas::kControllerStateStream;
};

// What shall become of a document.
struct DocumentWrite {
  engine::DocumentId id;
  // The version that is replaced; kNoVersion: there must be none yet.
  engine::Position expected = engine::kNoVersion;
  std::string body;
};

// A proposal that sets, or removes, a document, judged under the lock in a live term. `image` is
// of `stream`. Facts: `document/<stream>/<kind>/<name>`.
//
// Fails with kInvalidArgument (id or size), VersionConflictError.
absl::StatusOr<engine::Proposal> ProposeDocument(const engine::InTerm& term,
                                                 engine::StreamId stream,
                                                 const DocumentsImage& image,
                                                 const DocumentWrite& write,
                                                 engine::Footprint& footprint);
// Likewise; `write.body` counts for nothing. Fails too, as a conflict, where there is none.
absl::StatusOr<engine::Proposal> ProposeDocumentRemoval(const engine::InTerm& term,
                                                        engine::StreamId stream,
                                                        const DocumentsImage& image,
                                                        const DocumentWrite& write,
                                                        engine::Footprint& footprint);

// The documents of one stream as the writer of a term sees them.
template <class Image>
class DocumentWriter {
 public:
  // `writer` must outlive it.
  explicit DocumentWriter(engine::FencedWriter& writer) : writer_(writer) {}

  // Sets a document; `position` of the outcome is its new version. Blocks as FencedWriter::Write.
  engine::FencedOutcome Put(DocumentWrite write, engine::Deadline deadline) {
    return Propose(&ProposeDocument, std::move(write), deadline);
  }
  engine::FencedOutcome Remove(DocumentWrite write, engine::Deadline deadline) {
    return Propose(&ProposeDocumentRemoval, std::move(write), deadline);
  }

 private:
  engine::FencedOutcome Propose(decltype(&ProposeDocument) propose, DocumentWrite write,
                                engine::Deadline deadline) {
    return writer_.Write(
        [propose, write = std::move(write)](
            const engine::DecideContext& context,
            const engine::InTerm& term) -> absl::StatusOr<engine::Proposal> {
          const auto image = engine::ImageIn<Image>(context.view);
          if (!image.ok()) {
            return image.status();
          }
          return propose(term, Image::kStream, **image, write, context.footprint);
        },
        deadline);
  }

  engine::FencedWriter& writer_;
};

}  // namespace projections
