// What one seed's process tells its parent. It lies in shared memory, so it survives a crash.

#pragma once

#include <array>
#include <cstdint>
#include <string>

namespace simulation {

struct Totals {
  double suspended_days = 0;
  double running_seconds = 0;
  std::uint64_t disasters = 0;
  std::uint64_t commits = 0;
  std::uint64_t checked_losses = 0;
  std::uint64_t checked_denials = 0;
  std::uint64_t excused_denials = 0;
  std::uint64_t delayed_deletions = 0;
  std::uint64_t checkpoints = 0;  // Those that were loaded.
};

struct Story {
  // Adds a line with the simulated time.
  void Tell(const std::string& line);
  // Tells the violation and ends the process.
  [[noreturn]] void Fail(const std::string& violation);

  bool is_verbose = false;  // Lines are printed at once, and so are the replicas' logs.
  Totals totals;
  std::uint64_t digest = 0;  // It covers every committed row and the last random number.
  std::size_t size = 0;
  std::array<char, std::size_t{64} << 10> text = {};
};

}  // namespace simulation
