// UrlSource holds the hosts of a database URL that can change while the process runs, as it does
// when a password or token is rotated.

#pragma once

#include <string>
#include <vector>

#include "engine/base/mutex.h"
#include "engine/postgres/address.h"
#include "engine/postgres/postgres.h"

namespace engine::postgres::inline libhalo {

// Thread-safe. Read blocks as long as the reader does.
class UrlSource {
 public:
  // `hosts` come from the URL as it was at the start. Without a `reader` they never change.
  UrlSource(std::vector<ServerParams> hosts, UrlReader reader, const Options& options);

  // Reads the URL again and checks it as ParseAddress does. If that fails, it logs one warning and
  // returns the last good hosts: a file can be missing or empty while it is replaced.
  std::vector<ServerParams> Read();

 private:
  const UrlReader reader_;
  const bool insecure_tls_;
  const std::string application_name_;
  Mutex mutex_;
  std::vector<ServerParams> hosts_ ABSL_GUARDED_BY(mutex_);
  absl::Status last_read_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace engine::postgres::inline libhalo
