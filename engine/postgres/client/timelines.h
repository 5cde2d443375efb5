// Compares the servers that one URL names, for a process that knows none of them yet.
//
// A promotion raises the timeline. So a server is a former primary if another server of the same
// system is on a higher timeline, even if that one is a standby or takes no writes.

#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include <absl/status/statusor.h>

#include "engine/postgres/client/connection.h"

namespace engine::postgres::inline libhalo {

// This expression is the timeline of a server that is no standby.
inline constexpr std::string_view kTimelineSql =
    "('x' || pg_catalog.substr(pg_catalog.pg_walfile_name("
    "pg_catalog.pg_current_wal_insert_lsn()), 1, 8))::bit(32)::int4";

struct ServerTimeline {
  std::int64_t system_identifier = 0;
  Timestamp started_at;
  std::int32_t timeline = 0;  // Zero if the server does not tell it.

  // Several addresses, or several poolers, can lead to one server.
  bool IsSameServer(const ServerTimeline& other) const {
    return system_identifier == other.system_identifier && started_at == other.started_at;
  }
};

// Blocks at most until the deadline.
absl::StatusOr<ServerTimeline> ReadTimeline(Connection& connection, bool is_standby,
                                            Deadline deadline);

// Fails with kUnavailable if one of `all` shows that `server` has been replaced.
absl::Status CheckIsNewest(const ServerTimeline& server, std::span<const ServerTimeline> all);

}  // namespace engine::postgres::inline libhalo
