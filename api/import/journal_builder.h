// JournalBuilder turns the drafts of a foreign source into the transactions of a new journal.

#pragma once

#include <map>

#include "engine/backend/load.h"
#include "engine/write/command.h"
#include "engine/write/documents.h"

namespace api::importing {

// Records name this actor where the source does not say who acted.
inline constexpr char kImportActor[] = "import";

class JournalBuilder {
 public:
  JournalBuilder(engine::LoadSink& sink, engine::Timestamp now, engine::Tx first = engine::Tx{1})
      : sink_(sink), now_(now), tx_(first) {}

  // Each key may come only once. Fails with kInvalidArgument for a record over the limits.
  absl::Status Add(engine::RecordDraft draft);
  // Adds the first record of a stream whose earlier ones are gone, and makes it the floor.
  absl::Status AddAtFloor(engine::RecordDraft draft, engine::Position position);
  absl::Status AddDocument(engine::StreamId stream, const engine::DocumentId& id,
                           std::string_view body);
  // Ends the transaction. Add does so whenever one is full.
  absl::Status Flush();

  engine::Timestamp now() const { return now_; }

 private:
  engine::LoadSink& sink_;
  const engine::Timestamp now_;
  std::map<engine::StreamId, engine::StreamCursor> ends_;
  engine::Tx tx_;
  std::vector<engine::Record> records_;
  std::size_t bytes_ = 0;
};

}  // namespace api::importing
