// UrlSource holds the hosts of a database URL that can change while the process runs, as it does
// when a password or token is rotated.

#pragma once

#include <atomic>
#include <string>
#include <vector>

#include "engine/base/mutex.h"
#include "engine/postgres/client/address.h"
#include "engine/postgres/options.h"

namespace engine::postgres::inline libhalo {

// Thread-safe. Read and Refresh block as long as the reader does.
class UrlSource {
 public:
  // `hosts` come from the URL as it was at the start. Without a `reader` they never change.
  UrlSource(std::vector<ServerParams> hosts, UrlReader reader, const Options& options);

  // Reads the URL again and checks it as ParseAddress does. If that fails, it logs one warning and
  // returns the last good hosts: a file can be missing or empty while it is replaced.
  std::vector<ServerParams> Read();

  // Calls Read if the last Refresh that did so is a second old.
  void Refresh();

  // Returns a number that stands for the user and the role of these parameters.
  static std::size_t LoginOf(const ServerParams& server);
  // Returns the same for the URL as it was read last. Never blocks.
  std::size_t login() const { return login_; }

 private:
  const UrlReader reader_;
  const bool insecure_tls_;
  const std::string application_name_;
  std::atomic<std::size_t> login_;
  std::atomic<Duration> next_refresh_{};
  Mutex mutex_;
  std::vector<ServerParams> hosts_ ABSL_GUARDED_BY(mutex_);
  absl::Status last_read_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace engine::postgres::inline libhalo
