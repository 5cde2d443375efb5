#include "api/control/upgrade/status.h"

#include <absl/strings/str_format.h>

#include "api/common/replica_name.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "schemas/streams.h"

namespace api {
namespace {

// An empty store has no lineage yet. Its first record will have the level that it requires.
std::uint32_t FinishedLevelOf(Store& store) {
  const bool is_empty = store.main().Last()->tx == engine::Tx::kBeforeFirst &&
                        store.audit().Last()->tx == engine::Tx::kBeforeFirst;
  return is_empty ? store.engine().required_level() : store.finished_level();
}

absl::Status LineageHealthOf(Store& store) {
  return store.main().Last()->Find(schemas::kLineageStream)->health;
}

std::int64_t SilentMillisOf(const engine::Replica& replica, const engine::Pulse& pulse) {
  return std::max<std::int64_t>((pulse.now.micros - replica.at.micros) / 1000, 0);
}

JsonArray ReplicasOfUpgrade(const engine::Roster::Heard& heard) {
  JsonArray replicas;
  for (const engine::Roster::Member& member : heard.Members()) {
    const engine::Replica& replica = member.replica;
    replicas.push_back(JsonObject{{"name", replica.name},
                                  {"version", VersionInReplicaName(replica.name)},
                                  {"host", replica.host},
                                  {"featureLevel", replica.feature_level},
                                  {"live", member.is_live},
                                  {"lastHeartbeat", engine::FormatTimestamp(replica.at)},
                                  {"silentMs", SilentMillisOf(replica, heard.pulse)}});
  }
  return replicas;
}

}  // namespace

bool IsUpgradeUnfinished(Store& store) {
  return FinishedLevelOf(store) < schemas::kFeatureLevel && LineageHealthOf(store).ok();
}

absl::StatusOr<std::vector<UpgradeWait>> FindUpgradeWaits(Store& store, const engine::Pulse& pulse,
                                                          engine::Deadline deadline) {
  std::vector<UpgradeWait> waits;
  // Level 0 refuses no release, so this call only checks the schema.
  const absl::Status schema = store.engine().RequireLevel(0, deadline);
  if (absl::IsFailedPrecondition(schema)) {
    waits.push_back({"migration", engine::MessageOf(schema)});
  } else {
    RETURN_IF_ERROR(schema);
  }
  for (const engine::Replica& replica : pulse.replicas) {
    if (GUARD_AGAINST("upgrade.older-replica", replica.feature_level < schemas::kFeatureLevel)) {
      waits.push_back(
          {"replica", absl::StrFormat("replica %s has an older release and was last heard %d s "
                                      "ago; it counts until it has been silent for %d s",
                                      replica.name, SilentMillisOf(replica, pulse) / 1000,
                                      engine::kPresenceTime / std::chrono::seconds(1))});
    }
  }
  // Otherwise the way back could end without an audit entry.
  if (const absl::Status health = store.runtime().StreamHealth();
      !GUARD("upgrade.healthy-store", health.ok())) {
    waits.push_back({"store", engine::MessageOf(health)});
  }
  return waits;
}

absl::StatusOr<JsonObject> ReadUpgradeStatus(Store& store, engine::Deadline deadline) {
  const auto heard = store.runtime().roster().heard();
  if (heard == nullptr) {
    return absl::UnavailableError("the store has acknowledged no heartbeat yet");
  }
  // An old pulse would show replicas as live that may have stopped since.
  RETURN_IF_ERROR(store.heartbeat().CanWrite(heard->patience));
  RETURN_IF_ERROR(LineageHealthOf(store));
  const std::uint32_t finished_level = FinishedLevelOf(store);
  const bool is_finished = finished_level >= schemas::kFeatureLevel;
  JsonArray waits;
  if (!is_finished) {
    ASSIGN_OR_RETURN(const auto found, FindUpgradeWaits(store, heard->pulse, deadline));
    for (const UpgradeWait& wait : found) {
      waits.push_back(JsonObject{{"kind", wait.kind}, {"message", wait.message}});
    }
  }
  return JsonObject{{"finished", is_finished},
                    {"version", OwnVersion()},
                    {"featureLevel", schemas::kFeatureLevel},
                    {"finishedLevel", finished_level},
                    {"replicas", ReplicasOfUpgrade(*heard)},
                    {"waitsFor", waits}};
}

}  // namespace api
