// One process's handle on the forking database. Each call crosses a network twice.

#pragma once

#include "engine/backend/engine.h"
#include "tests/simulation/database.h"

namespace simulation {

// Both functions may block, and return false if the message is dropped. The default has no faults.
struct Network {
  std::function<bool()> send = [] { return true; };
  std::function<bool()> receive = [] { return true; };
};

class Connection : public engine::Engine {
 public:
  // Rolls back the open transaction, as a server does when its client has died.
  virtual void Close() = 0;
};

std::unique_ptr<Connection> Connect(Database& database, Network network = {});

}  // namespace simulation
