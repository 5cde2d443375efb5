// Database: the Postgres servers under a soak, of which one is the primary.
//
// One thread. Calls block, and throw if they cannot do their work.

#pragma once

#include <string>
#include <vector>

#include <sys/types.h>

namespace soak {

struct Socket {
  std::string directory;
  int port = 0;

  // The superuser's URL.
  std::string Url(const std::string& database) const;
};

class Database {
 public:
  virtual ~Database() = default;

  // One socket for each server. With `pooled`, they belong to poolers if there are any.
  virtual std::vector<Socket> Sockets(bool pooled) const = 0;
  // The superuser's URL on the primary.
  virtual std::string Url(const std::string& database) const = 0;
};

inline constexpr char kServingRole[] = "halo_app";

// Sends a signal to a postmaster and all its children. SIGKILL stops them all first, as a power
// cut does; otherwise some would serve on while the others are gone.
void SignalServer(pid_t postmaster, int signal);

// Runs a program, which must succeed.
void RunTool(std::vector<std::string> argv);

}  // namespace soak
