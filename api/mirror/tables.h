// The tables of the schema `halo_mirror` (docs/fleet/sql-mirror.md), and one transaction on them.
// Rows travel as JSON, with a member for each column. One thread; calls that return a status block.

#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <set>

#include "engine/backend/journal.h"
#include "engine/backend/sql_session.h"
#include "engine/base/deadline.h"

namespace api::mirror {

enum class MirrorTable : std::uint8_t {
  kResources,
  kLabels,
  kReferences,
  kConditions,
  kReports,
  kDevices,
  kKills,
  kRequests,
  kAudit
};
inline constexpr std::size_t kMirrorTables = 9;

// The row of the table `position`.
struct MirrorPosition {
  engine::Tx tx = engine::Tx::kBeforeFirst;
  engine::Timestamp committed_at = {};
  std::string lease_token = {};
  std::string cursor = {};  // It is sealed, so only the store that wrote it can read it.
  std::string store_id = {};
  std::string masking = {};  // It is the FingerprintOfMasking of the rows.
};

// A transaction finds this in the mirror. The texts are empty if `position` has no row.
struct MirrorClaim {
  std::string lease_token = {};
  std::string cursor = {};
  bool is_silent = true;       // Nobody has written for the time that Begin was given.
  bool lacked_tables = false;  // The cursor then says nothing about the rows.
  engine::Duration age = {};   // The time since the last write.
  std::string store_id = {};   // Older releases leave it empty.
  std::string masking = {};    // A release that masks nothing leaves it empty.
};

struct MirrorInspection {
  std::string fault = {};                 // It says why this role could not write the mirror.
  std::optional<MirrorClaim> claim = {};  // It is absent unless all tables and a position exist.
};

// Only reads, and never holds the writer up. Drop the session afterwards.
absl::StatusOr<MirrorInspection> InspectMirror(engine::SqlSession& session);

// Drop the session if Commit is not reached or fails.
class MirrorTransaction {
 public:
  explicit MirrorTransaction(engine::SqlSession& session) : session_(session) {}

  // Keeps other writers out until the end, and creates the tables that are missing.
  absl::StatusOr<MirrorClaim> Begin(engine::Duration silence);

  // Removes the rows of a key of the table's stream. Returns false if that is queued already; the
  // key's new rows must then not be added again.
  bool Remove(MirrorTable table, std::string_view key);
  void RemoveAll(MirrorTable table);
  void RemoveAuditBefore(std::uint64_t seq);
  void Add(MirrorTable table, std::string_view row);

  // Sends what is queued if it is large or old. Call it between keys.
  absl::Status SendIfDue();
  absl::Status Commit(const MirrorPosition& position);

 private:
  struct Queued {
    std::set<std::string, std::less<>> removed;
    std::string rows;
  };

  bool QueueMissingTables(const std::vector<engine::SqlRow>& existing);
  void QueueSteps();
  absl::StatusOr<std::vector<engine::SqlRow>> Send(engine::Duration time);

  engine::SqlSession& session_;
  std::vector<engine::SqlStep> steps_;
  std::array<Queued, kMirrorTables> queued_;
  std::size_t bytes_ = 0;
  engine::Deadline due_ = engine::Deadline::Infinite();
};

}  // namespace api::mirror
