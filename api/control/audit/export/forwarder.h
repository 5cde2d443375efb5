// Forwarder sends the audit log to one sink while this replica holds the sink's lease.
//
// The sink's cursor and its error are documents, so every replica can show them.

#pragma once

#include <set>

#include "api/control/audit/export/chain.h"
#include "api/control/audit/export/config.h"
#include "api/replica/leader_job.h"

namespace api {

struct SinkState {
  std::uint64_t LagBehind(std::uint64_t total) const { return total - std::min(total, cursor.seq); }

  AuditCursor cursor;
  std::optional<engine::Timestamp> last_success;
  std::string error;  // It is empty while the sink works.
  engine::Timestamp failing_since;
  engine::Position cursor_version = {};
  engine::Position error_version = {};
};

// Fails as the stream `documents` of `view` does. Never blocks.
absl::StatusOr<SinkState> ReadSinkState(const engine::View& view, const std::string& sink);
// Returns every sink that any replica has ever served, and fails likewise.
absl::StatusOr<std::set<std::string>> StoredSinkNames(const engine::View& view);

// Thread-safe. The arguments must outlive it. Destruction cancels a delivery that is under way.
class Forwarder {
 public:
  Forwarder(Store& store, const AuditConfig& config, const SinkConfig& sink,
            engine::Duration lease_ttl);

  void AddMetrics(Samples& samples) const;

 private:
  struct Leadership;

  void Lead(engine::Term& term);
  // Sends one batch and saves the outcome. Returns whether more entries were waiting.
  absl::StatusOr<bool> Step(Leadership& leadership);
  // Stores a first cursor, so that no replica cuts what a new sink still lacks.
  absl::Status Register(SinkState& state, Leadership& leadership) const;
  // Moves the sink's cursor past the entries that are confirmed.
  absl::Status SaveConfirmed(const SinkState& state, Leadership& leadership);
  // Stores or clears the sink's error, if it has changed. Returns `outcome`.
  absl::Status Record(absl::Status outcome, const SinkState& state, Leadership& leadership) const;

  Store& store_;
  const AuditConfig& config_;
  const SinkConfig& sink_;
  std::atomic<std::uint64_t> sent_ = 0;
  std::atomic<std::uint64_t> failed_ = 0;
  LeaderJob job_;  // It is last because its thread uses the other members.
};

}  // namespace api
