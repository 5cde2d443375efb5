// The routes by which a replica reaches its database.

#pragma once

#include <memory>
#include <optional>
#include <string>

#include "bench/support/delay_proxy.h"
#include "tests/support/private_directory.h"

namespace bench {

inline constexpr int kDefaultPoolSize = 20;  // PgBouncer ships with it.

struct Route {
  bool is_pooled = false;   // It leads through PgBouncer in transaction mode.
  bool is_delayed = false;  // A round trip to the pooler, or else to Postgres, takes 1 ms more.

  bool operator==(const Route&) const = default;
};

// A DelayedDatabase is a DelayProxy in front of a test cluster or its pooler.
class DelayedDatabase {
 public:
  // Ends the program on an error. REQUIRES: a PostgresCluster or a PgBouncer made the URL.
  explicit DelayedDatabase(const std::string& url, engine::Duration round_trip = kZoneRoundTrip);

  // It leads to the same database for the same role.
  const std::string& url() const { return url_; }

 private:
  const std::unique_ptr<support::PrivateDirectory> directory_;
  std::string url_;
  std::optional<DelayProxy> proxy_;
};

}  // namespace bench
