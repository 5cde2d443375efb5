// A Postgres server for benchmarks, which can get a synchronous standby, and can stall its writers.
// Every call blocks, and ends the program on an error.

#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "bench/support/route.h"
#include "tests/support/postgres.h"

namespace bench {

enum class Stall : std::uint8_t {
  kNone,
  kLock,     // Another session holds the journal's lock.
  kStandby,  // The standby's process is stopped.
  kDisk,     // Each flush of the log takes 100 ms longer.
};
inline constexpr auto kStallNames =
    std::to_array<std::string_view>({"none", "lock", "standby", "disk"});

inline constexpr engine::Duration kShortStall = std::chrono::milliseconds(300);
// So long after a stall, the rate must be back at this share of what it was before.
inline constexpr engine::Duration kRecoveryTime = std::chrono::seconds(2);
inline constexpr double kMustOfRecovery = 0.8;

class StallingCluster {
 public:
  StallingCluster();

  support::PostgresCluster& postgres() const { return *postgres_; }
  bool has_standby() const { return standby_ != nullptr; }

  // From now on, commits wait for a standby that is 1 ms away. That is pg_receivewal, which flushes
  // the log as a standby does, but takes no processor time to replay it.
  void AddStandby();
  // Stalls the writers of the database `url` for kShortStall. REQUIRES for kStandby: there is one.
  void StallWriters(Stall stall, const std::string& url) const;

 private:
  void SetCommitDelay(const std::string& micros) const;

  const std::unique_ptr<support::PostgresCluster> postgres_;
  std::optional<DelayedDatabase> route_;
  std::unique_ptr<support::PrivateDirectory> standby_directory_;
  std::unique_ptr<support::Process> standby_;
};

}  // namespace bench
