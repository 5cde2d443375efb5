// EventTables is one transaction on the tables of `halo journal mirror`, which
// docs/reference/library-tools.md describes. One thread; its calls block, and fail as the database
// does.

#pragma once

#include <limits>
#include <map>
#include <span>

#include "engine/backend/sql.h"
#include "engine/checkpoint.h"
#include "engine/postgres/options.h"

namespace api::cli {

// How far the mirror has one stream.
struct MirroredStream {
  std::string store_id;
  std::string type;  // It is the schema's table with which the payloads were decoded, if any.
  // Any rows beyond it are of an earlier schema, and stay until they have been decoded again.
  engine::Checkpoint after = {};
  // It is the highest floor under which the mirror has read. Its `rows` are 0 while the mirror may
  // still have rows that compaction had removed up to there.
  engine::Floor floor = {};
  bool is_recent = false;  // ReadStreams sets it if a mirror has put this in the last minute.
};

inline constexpr engine::Position kNoLastPosition{std::numeric_limits<std::int64_t>::max()};

// Destruction rolls it back.
class EventTables {
 public:
  // Makes the tables if they are missing, and keeps other mirrors out. Fails with
  // kFailedPrecondition instead of making them in a database that cannot hold every text.
  static absl::StatusOr<EventTables> Begin(const engine::postgres::Options& database);

  absl::StatusOr<std::map<std::string, MirroredStream>> ReadStreams();
  absl::Status PutStream(const std::string& name, const MirroredStream& stream);

  // Takes a JSON array of the lines of `halo journal cat`.
  absl::Status AddRecords(const std::string& lines);
  absl::Status RemoveAfter(const std::string& stream, engine::Position position,
                           engine::Position last = kNoLastPosition);
  absl::Status RemovePayloads(const std::string& stream);
  // Returns whether the mirror has the record that this checkpoint follows.
  absl::StatusOr<bool> HasRowAt(const std::string& stream, engine::Checkpoint place);
  // Removes what compaction has between the two floors, and returns whether the rest fits `floor`.
  absl::StatusOr<bool> Compact(const std::string& stream, const engine::Floor& before,
                               const engine::Floor& floor);
  // Removes the rows that the journal's page after `position` has skipped, and returns whether the
  // rest equals that page. REQUIRES: the page has a row.
  absl::StatusOr<bool> KeepOnly(const std::string& stream, engine::Position position,
                                std::span<const engine::Record> page);

  absl::Status Commit() { return sql_->Commit(); }

 private:
  EventTables(std::unique_ptr<engine::SqlTransaction> sql, std::string encoding_fault)
      : sql_(std::move(sql)), encoding_fault_(std::move(encoding_fault)) {}

  // Compares the rows after `position` and up to that of `sums` with its number and its sum.
  absl::StatusOr<bool> Fits(const std::string& stream, engine::Position position,
                            const engine::Floor& sums);

  std::unique_ptr<engine::SqlTransaction> sql_;
  std::string encoding_fault_;  // It is empty if the database can hold every text.
};

}  // namespace api::cli
