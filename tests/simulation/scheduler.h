// The seeded scheduler. All threads of the program are fibers of one real thread, and time moves
// only when all of them wait. The linker sends the calls of engine/base here (wrappers.cc).

#pragma once

#include <cstdint>
#include <functional>

#include "engine/base/clock.h"

namespace simulation {

using engine::Duration;

// The threads of one simulated process. A new thread belongs to the process that starts it.
struct Process {
  bool is_killed = false;  // Its threads never run again, and no destructor runs.
  std::function<void(std::string_view line)> log = {};
};

struct Fiber;

void SetSeed(std::uint64_t seed);
std::uint64_t Draw();
inline std::uint64_t Below(std::uint64_t bound) {
  return Draw() % bound;
}
inline bool OneIn(std::uint64_t count) {
  return Below(count) == 0;
}

Duration Elapsed();
// Returns what a clock shows that is wrong by `error`.
engine::Timestamp WallTime(Duration error = {});
// All replicas' wall clocks are wrong by this much.
Duration& MachineClockError();
// Lets time pass while no thread runs, as on machines that are suspended.
void Suspend(Duration time);

Process& CurrentProcess();
Fiber* Spawn(Process& process, std::function<void()> body);
void Join(Fiber* fiber);
void Sleep(Duration time);

// Waits until somebody wakes `address`. Returns false if the time `until` comes first.
bool Park(const void* address, Duration until = Duration::max());
void WakeOne(const void* address);
void WakeAll(const void* address);

// A lock is a word that is 0 while it is free. A thread without a lock may lose its turn in Lock.
void Lock(int& word);
bool TryLock(int& word);
void Unlock(int& word);

// A thread that runs the database's code outlives its process until it leaves that code.
void EnterDatabase();
void LeaveDatabase();

}  // namespace simulation
