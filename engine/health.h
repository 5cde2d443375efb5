// What Store::Health (engine/store.h) reports.

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <absl/status/status.h>

#include "engine/base/clock.h"
#include "engine/record.h"

namespace engine::inline libhalo {

struct JobHealth {
  std::string lease;
  bool is_leading = false;  // Whether this process leads.
  // The leader as HOST:PID, by its last heartbeat. It is empty if nobody is known to lead.
  std::string leader = {};
  // How many events follow the job's checkpoint. A job of RunAsLeader has none.
  std::optional<std::uint64_t> lag = {};
  // How the last attempt ended. Each call of Health fetches other processes' errors for the next.
  absl::Status last_error = absl::OkStatus();
  bool is_paused = false;    // It waits for `halo jobs resume`, and nobody leads it meanwhile.
  std::uint64_t parked = 0;  // These events wait for Store::RetryParked.
  // For how long the oldest due row has been due, or zero. Only a job of RunWhenDue has this, in
  // the processes that have started it.
  std::optional<Duration> overdue = {};
};

// A key whose record a function has refused (StoreOptions::stops_only_bad_keys). An empty key
// stands for a whole derived table.
struct StoppedKey {
  std::string table;  // Or the index that refuses the key's state.
  std::string key;
  absl::Status why;  // It names the record.
};

// A key of a UniqueIndex that several rows have.
struct Clash {
  std::string index;
  std::string key;
  std::vector<std::string> rows;  // At most 100 of their keys.
};

// A table in which another running process has folded the same records to another state, although
// its StateCodec has the same version. One of the two has another function, or an impure one.
struct DifferingTable {
  std::string table;
  std::string process;  // The other one, as HOST:PID.
};

// The writes that this process had seen, and that a restore or a failover has removed. Their
// numbers lie after `after`, up to `last`. The store gives the same numbers to new writes.
struct LostWrites {
  Tx after = Tx::kBeforeFirst;
  Tx last = Tx::kBeforeFirst;
  Timestamp last_at = {};
  std::vector<std::string> streams = {};  // Those of your streams that have lost records.
};

// Whether the store has every write that was acknowledged (docs/operate/restore.md).
enum class HistoryState {
  kWhole,
  kKnownLoss,  // It lacks writes that a process or a snapshot had. Timers wait.
  kUnknown,    // It was restored or copied, and nobody vouches for it. All jobs wait.
};

struct HistoryHealth {
  HistoryState state = HistoryState::kUnknown;
  std::string sentence = {};  // It names the state, who vouches, and what to do.
};

struct StoreHealth {
  // Ok if this process can read and write, and otherwise why not. Failing jobs and stopped keys
  // leave it Ok, because another process would have them too.
  absl::Status ready = absl::OkStatus();
  Duration view_age = {};  // The time since the last catch-up.
  // The jobs that this process has started, that some process leads, or that have a checkpoint in
  // one of this process's streams. They are sorted by lease.
  std::vector<JobHealth> jobs = {};
  std::vector<StoppedKey> stopped_keys = {};  // At most 100 of each table.
  std::vector<Clash> clashes = {};            // At most 100 of each index.
  // An entry stays until that process stops. It fails no call, and leaves `ready` Ok.
  std::vector<DifferingTable> differing_tables = {};
  // It has an entry for a loss that the snapshots showed at Open, and for each later one: at most
  // 100, the oldest first. It leaves `ready` Ok, and is empty while the tables are being rebuilt.
  std::vector<LostWrites> lost_writes = {};
  HistoryHealth history = {};  // It leaves `ready` Ok, because reads and writes go on.
};

}  // namespace engine::inline libhalo
