#include "tests/soak/database.h"

#include <csignal>
#include <fstream>

#include <absl/strings/str_format.h>

#include "engine/base/check.h"
#include "tests/control_plane/plane.h"
#include "tests/soak/violation.h"

namespace soak {

std::string Socket::Url(const std::string& database) const {
  return absl::StrFormat("postgresql:///%s?host=%s&port=%d&user=postgres", database, directory,
                         port);
}

void SignalServer(pid_t postmaster, int signal) {
  ENGINE_CHECK(postmaster > 1);
  // A stopped postmaster reaps no child, so no other process can get one of these ids.
  kill(postmaster, SIGSTOP);
  std::vector<pid_t> processes;
  std::ifstream children(absl::StrFormat("/proc/%d/task/%d/children", postmaster, postmaster));
  for (pid_t child = 0; children >> child;) {
    kill(child, SIGSTOP);
    processes.push_back(child);
  }
  processes.push_back(postmaster);
  for (const pid_t process : processes) {
    kill(process, signal);
  }
}

void RunTool(std::vector<std::string> argv) {
  plane::Must(support::RunToSuccess({.argv = std::move(argv)}, engine::Deadline::After(kPatience)));
}

}  // namespace soak
