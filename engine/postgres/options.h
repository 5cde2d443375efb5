// The settings of the connections to Postgres.

#pragma once

#include <cerrno>
#include <chrono>
#include <functional>
#include <memory>
#include <string>

#include <absl/status/statusor.h>

#include "engine/base/clock.h"

namespace engine::postgres::inline libhalo {

class Stats;  // It is private to Halo.

enum class Pooler {
  kAuto,         // Each connection finds out.
  kNone,         // Direct: prepared statements, settings of the session.
  kTransaction,  // Nothing that outlives a transaction.
};

// Returns a connection URL as it is now. It must be thread-safe and may read a file.
using UrlReader = std::function<absl::StatusOr<std::string>()>;

struct Options {
  // One connection URL (or libpq's `key=value` form), as read from a file: white space around it
  // does not matter. Of several hosts, the newest one that accepts writes is used.
  std::string url;
  // The way to the same database past a pooler, for leases and wake-ups. Empty: `url`.
  std::string direct_url;
  Pooler pooler = Pooler::kAuto;
  // All connections together, reserved ones included; at least 5.
  int max_conns = 16;
  // More idle ones than this are closed; those of the readiness ping and of leases do not count.
  int max_idle_conns = 10;
  // Older connections are closed when they come back, or when they have been idle for too long.
  Duration conn_max_lifetime = std::chrono::minutes(5);
  Duration conn_max_idle_time = std::chrono::seconds(3);
  // No call takes longer, whatever its deadline. Scans, imports and migrations may, but they fail
  // if the server is silent for this long and then answers no new connection.
  Duration request_timeout = std::chrono::seconds(30);
  // How often Open tries to connect, and how long it waits in between.
  int connect_attempts = 10;
  Duration connect_interval = std::chrono::seconds(3);
  // Allows hosts other than this machine without `sslmode=verify-full`.
  bool insecure_tls = false;
  // Refuses a server whose commits do not wait for a standby.
  bool require_synchronous = false;
  // It shows in pg_stat_activity. By default it is the name of the program's file.
  std::string application_name = program_invocation_short_name;
  // How long Migrate waits for others, all in all.
  Duration migration_patience = std::chrono::minutes(5);
  // Writes a line for each statement that ran, without its parameters.
  bool log_statements = false;
  // Optional.
  std::shared_ptr<Stats> stats;
  // Optional. They replace `url` and `direct_url` before each connect and after a failed one, so
  // that rotated credentials need no restart. They are also called up to once a second, and if the
  // URL then names another role, the open connections are replaced.
  UrlReader read_url = {};
  UrlReader read_direct_url = {};
  // Whether this engine notifies others of its commits and can be woken by theirs.
  bool wake_ups = true;
  // An optimistic transaction expires after five times this and a round trip.
  // Zero switches those off.
  Duration streak_pause = std::chrono::milliseconds(10);
};

}  // namespace engine::postgres::inline libhalo
