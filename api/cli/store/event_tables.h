// EventTables is one transaction on the tables of `halo journal mirror`. docs/library/tools.md
// describes those. One thread; its calls block, and fail as the database does.

#pragma once

#include <map>

#include "engine/backend/sql.h"
#include "engine/checkpoint.h"
#include "engine/postgres/options.h"

namespace api::cli {

// How far the mirror has one stream.
struct MirroredStream {
  std::string store_id;
  std::string type;  // It is the schema's table with which the payloads were decoded, if any.
  engine::Checkpoint after = {};
  engine::Floor floor = {};  // The mirror has no row that compaction had removed up to there.
};

// Destruction rolls it back.
class EventTables {
 public:
  // Makes the tables if they are missing, and keeps other mirrors out.
  static absl::StatusOr<EventTables> Begin(const engine::postgres::Options& database);

  absl::StatusOr<std::map<std::string, MirroredStream>> ReadStreams();
  absl::Status PutStream(const std::string& name, const MirroredStream& stream);

  // Takes a JSON array of the lines of `halo journal cat`.
  absl::Status AddRecords(const std::string& lines);
  absl::Status RemoveAfter(const std::string& stream, engine::Position position);
  // Returns the checkpoint after a record, or the default one if the mirror lacks that.
  absl::StatusOr<engine::Checkpoint> CheckpointAt(const std::string& stream,
                                                  engine::Position position);
  // Removes what compaction has between the two floors, and returns whether the rest fits `floor`.
  absl::StatusOr<bool> Compact(const std::string& stream, const engine::Floor& before,
                               const engine::Floor& floor);

  absl::Status Commit() { return sql_->Commit(); }

 private:
  explicit EventTables(std::unique_ptr<engine::SqlTransaction> sql) : sql_(std::move(sql)) {}

  std::unique_ptr<engine::SqlTransaction> sql_;
};

}  // namespace api::cli
