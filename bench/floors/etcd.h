// The peer for durable writes: etcd with its default settings, on the disk that Postgres uses.

#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "bench/support/delay_proxy.h"
#include "tests/support/private_directory.h"
#include "tests/support/process.h"
#include "tests/support/reserved_address.h"

namespace bench {

// Calls block, and end the program on an error.
class Etcd {
 public:
  // A round trip between two members takes 1 ms more. Clients reach each without a delay.
  explicit Etcd(std::size_t members = 1);

  std::string url(std::size_t member = 0) const { return members_[member].clients.url(); }
  int port(std::size_t member) const { return members_[member].clients.port(); }
  // Returns Lua for WrkOptions::request that puts `value` under a new key each time.
  static std::string PutRequest(const std::string& value);
  std::size_t CountKeys(const std::string& prefix = "") const;
  std::size_t CountWrites() const;

 private:
  struct Member {
    support::ReservedAddress clients;
    support::ReservedAddress peers;
    support::ReservedAddress advertised;  // The proxy listens here, and forwards to `peers`.
    std::optional<DelayProxy> proxy;
    std::unique_ptr<support::Process> process;
  };

  std::size_t NumberInRange(const std::string& prefix, const std::string& field) const;

  std::unique_ptr<support::PrivateDirectory> directory_;
  std::deque<Member> members_;
};

}  // namespace bench
