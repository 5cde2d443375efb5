// These functions take the place of threads, locks, clocks and randomness in the product's
// libraries. meson.build gives each symbol to the linker's `--wrap`.
//
// Where a wrapper of engine/base is inline, the symbol is the one that it calls. A member function
// gets its object as the first argument.

#include <cerrno>
#include <string>
#include <utility>

#include "engine/base/mutex.h"
#include "engine/base/thread.h"
#include "tests/simulation/scheduler.h"

#define REPLACES(symbol) asm("__wrap_" symbol)

namespace simulation::wrappers {

// A Thread is one word, which is 0 unless it can be joined.
static_assert(sizeof(engine::Thread) == sizeof(void*));
void StartThread(Fiber*& thread, std::string name, std::function<void()> body) REPLACES(
    "_ZN6engine7libhalo6ThreadC1ENSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEEE"
    "St8functionIFvvEE");
void JoinThread(Fiber*& thread) REPLACES("_ZN6engine7libhalo6Thread4JoinEv");
void KeepPriority() REPLACES("_ZN6engine7libhalo7GiveWayEv");
int LockMutex(int& mutex) REPLACES("pthread_mutex_lock");
int TryMutex(int& mutex) REPLACES("pthread_mutex_trylock");
int UnlockMutex(int& mutex) REPLACES("pthread_mutex_unlock");
void Wait(void* condition, int& mutex) REPLACES("_ZN6engine7libhalo7CondVar4WaitERNS0_5MutexE");
bool WaitUntil(void* condition, int& mutex, engine::Deadline deadline)
    REPLACES("_ZN6engine7libhalo7CondVar9WaitUntilERNS0_5MutexENS0_8DeadlineE");
void Signal(void* condition) REPLACES("_ZNSt18condition_variable10notify_oneEv");
void SignalAll(void* condition) REPLACES("_ZNSt18condition_variable10notify_allEv");
const engine::Clock& MachineClock() REPLACES("_ZN6engine7libhalo11SystemClockEv");
int FillRandomly(unsigned char* out, int size) REPLACES("RAND_bytes");
int SkipSync(int descriptor) REPLACES("fsync");
void SkipOpenApi() REPLACES(
    "_ZN3api14InstallOpenApiERNS_4HostERKNSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEEE");
void SkipConsole() REPLACES("_ZN3api14InstallConsoleERNS_4HostERKNS_5FleetEPNS_6policy6SourceE");

// NOLINTNEXTLINE(performance-unnecessary-value-param): the constructor has this signature.
void StartThread(Fiber*& thread, std::string /*name*/, std::function<void()> body) {
  thread = Spawn(CurrentProcess(), std::move(body));
}

void JoinThread(Fiber*& thread) {
  if (thread != nullptr) {
    Join(std::exchange(thread, nullptr));
  }
}

void KeepPriority() {}

int LockMutex(int& mutex) {
  Lock(mutex);
  return 0;
}

int TryMutex(int& mutex) {
  return TryLock(mutex) ? 0 : EBUSY;
}

int UnlockMutex(int& mutex) {
  Unlock(mutex);
  return 0;
}

void Wait(void* condition, int& mutex) {
  WaitUntil(condition, mutex, engine::Deadline::Infinite());
}

bool WaitUntil(void* condition, int& mutex, engine::Deadline deadline) {
  Unlock(mutex);
  const bool is_woken =
      deadline.IsInfinite() ? Park(condition) : Park(condition, Elapsed() + deadline.Remaining());
  Lock(mutex);
  return is_woken;
}

void Signal(void* condition) {
  WakeOne(condition);
}

void SignalAll(void* condition) {
  WakeAll(condition);
}

const engine::Clock& MachineClock() {
  struct VirtualClock final : engine::Clock {
    engine::Timestamp Now() const override { return WallTime(MachineClockError()); }
    Duration SinceBoot() const override { return Elapsed(); }
  };
  static const auto& clock = *new VirtualClock;
  return clock;
}

int FillRandomly(unsigned char* out, int size) {
  for (int i = 0; i < size; ++i) {
    out[i] = static_cast<unsigned char>(Draw());
  }
  return 1;
}

// A simulated crash ends a process and not its machine, so files need no sync.
int SkipSync(int /*descriptor*/) {
  return 0;
}

// These two write nothing, and rendering their pages would take half of each run.
void SkipOpenApi() {}
void SkipConsole() {}

}  // namespace simulation::wrappers
