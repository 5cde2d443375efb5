// The peer for durable writes: one etcd with its default settings, on the disk that Postgres uses.

#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "tests/support/private_directory.h"
#include "tests/support/process.h"
#include "tests/support/reserved_address.h"

namespace bench {

// Calls block, and end the program on an error.
class Etcd {
 public:
  Etcd();

  std::string url() const { return clients_.url(); }
  // Returns Lua for WrkOptions::request that puts `value` under a new key each time.
  static std::string PutRequest(const std::string& value);
  std::size_t CountKeys() const;

 private:
  const support::ReservedAddress clients_;
  const support::ReservedAddress peers_;
  std::unique_ptr<support::PrivateDirectory> directory_;
  std::unique_ptr<support::Process> process_;
};

}  // namespace bench
