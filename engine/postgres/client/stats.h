// Counts the connections, errors and wake-ups of one backend.

#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <iterator>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "engine/base/mutex.h"
#include "engine/postgres/client/query_times.h"

namespace engine::postgres::inline libhalo {

// Why a statement or a connect failed, for the metrics.
enum class DbError {
  kConnect,   // No connection could be made.
  kLost,      // A connection broke, or the server ended it.
  kTimeout,   // Ours or the server's.
  kConflict,  // Another transaction was there.
  kRefused,   // Anything else that the server says no to.
};
inline constexpr std::string_view kDbErrorNames[] = {"connect", "lost", "timeout", "conflict",
                                                     "refused"};

// What an engine tells the metrics and `/readyz`. Shared, so that it can be read at any time.
// Thread-safe; never blocks for long.
class Stats {
 public:
  // Settings of the server as the newest connection found them, by name.
  using Facts = std::vector<std::pair<std::string, std::string>>;

  std::atomic<std::uint64_t> connects{0};         // That succeeded.
  std::atomic<std::int64_t> open_connections{0};  // Idle ones included.
  std::atomic<std::int64_t> used_connections{0};  // Of these, by somebody at this moment.

  QueryTimes queries;
  std::atomic<bool> log_statements{false};  // Each, with its time, at info level.

  std::atomic<bool> is_listening{false};  // False: wake-ups come from polling.
  std::atomic<std::uint64_t> wake_ups_sent{0};
  std::atomic<std::uint64_t> wake_ups_received{0};  // This engine's own are included.
  std::atomic<std::uint64_t> wake_ups_polled{0};

  void CountError(DbError error) { ++errors_[static_cast<std::size_t>(error)]; }
  std::uint64_t errors(DbError error) const { return errors_[static_cast<std::size_t>(error)]; }
  std::uint64_t errors() const;

  void SetFacts(Facts facts);
  // Empty before the first connection.
  Facts facts() const;

 private:
  std::array<std::atomic<std::uint64_t>, std::size(kDbErrorNames)> errors_{};
  mutable Mutex mutex_;
  Facts facts_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace engine::postgres::inline libhalo
