// Stops the synchronous standby under each kind of work, ends the commits' wait, and promotes.

#pragma once

#include <array>

namespace sweep {

enum class Ending { kCancelled, kTerminated, kClosed, kDeadline, kRestart, kCrash, kStandbyBack };
inline constexpr std::array kEndingNames = {"Cancelled", "Terminated", "Closed",     "Deadline",
                                            "Restart",   "Crash",      "StandbyBack"};

// Fails the running test for each finding.
void SweepStandby(Ending ending, bool is_pooled);

}  // namespace sweep
