// Reads evidence through the HTTP interface of ClickHouse.

#pragma once

#include <memory>

#include "api/policy/evidence/source.h"

namespace api::evidence {

// The values of the flags --clickhouse-*. All but the URL may be empty.
struct ClickHouseOptions {
  std::string url;
  std::string database = {};
  std::string user = {};
  std::string password_file = {};
  std::string password = {};  // It counts if there is no file.

  // Sets `password` to a file's trimmed text. Blocks.
  absl::Status ReadPassword(const std::string& path);
  // Fails with kFailedPrecondition if a password would reach another machine without TLS.
  absl::Status CheckPasswordIsSafe() const;
};

absl::Status CheckClickHouseUrl(const std::string& url);

// Checks the options and reads the password, but does not connect. Fails with kFailedPrecondition
// and names the flag.
//
// The source keeps its connection between queries. A query has 30 seconds, its answer 64 MiB and a
// line 8 MiB. Errors contain neither the URL nor the password.
absl::StatusOr<std::unique_ptr<Source>> OpenClickHouse(ClickHouseOptions options);

}  // namespace api::evidence
