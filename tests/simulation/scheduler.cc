#include "tests/simulation/scheduler.h"

#include <utility>

#include <sys/mman.h>
#include <ucontext.h>

#include "engine/base/check.h"

namespace simulation {

struct Fiber {
  Process* process = nullptr;
  const void* parked_on = nullptr;
  std::int64_t wakes_at = 0;
  int locks = 0;
  bool is_in_database = false;
  bool has_ended = false;
  std::function<void()> body = {};
  ucontext_t context = {};
};

namespace {

constexpr std::size_t kMostFibers = 1024;
enum LockState { kFree, kLocked, kContended };

struct Scheduler {
  Process first_process;
  Fiber first{&first_process};
  Fiber* current = &first;
  Fiber* ready[kMostFibers] = {};
  Fiber* parked[kMostFibers] = {};
  std::size_t ready_count = 0;
  std::size_t parked_count = 0;
  std::int64_t now = 0;
  std::uint64_t random = 0;
  Duration clock_error = {};
};

Scheduler& TheScheduler() {
  static auto& scheduler = *new Scheduler;
  return scheduler;
}

void Unpark(Scheduler& s, std::size_t index) {
  s.ready[s.ready_count++] = s.parked[index];
  s.parked[index] = s.parked[--s.parked_count];
}

void AdvanceToNextTimer(Scheduler& s) {
  std::int64_t next = INT64_MAX;
  for (std::size_t i = 0; i < s.parked_count; ++i) {
    next = s.parked[i]->wakes_at < next ? s.parked[i]->wakes_at : next;
  }
  const bool is_deadlocked = next == INT64_MAX;
  ENGINE_CHECK(!is_deadlocked);
  s.now = next > s.now ? next : s.now;
  for (std::size_t i = s.parked_count; i-- > 0;) {
    const Fiber* fiber = s.parked[i];
    if (fiber->wakes_at <= s.now || (fiber->process->is_killed && !fiber->is_in_database)) {
      Unpark(s, i);
    }
  }
}

// The calling fiber goes on only if it is ready or parked.
void SwitchFiber() {
  Scheduler& s = TheScheduler();
  Fiber* const from = s.current;
  do {
    if (s.ready_count == 0) {
      AdvanceToNextTimer(s);
    }
    const std::size_t index = Below(s.ready_count);
    s.current = s.ready[index];
    s.ready[index] = s.ready[--s.ready_count];
  } while (s.current->process->is_killed && !s.current->is_in_database);
  if (s.current != from) {
    swapcontext(&from->context, &s.current->context);
  }
}

void RunFiber() {
  Fiber* const fiber = TheScheduler().current;
  std::exchange(fiber->body, {})();
  fiber->has_ended = true;
  WakeAll(fiber);
  SwitchFiber();
}

void WakeUpTo(std::size_t most, const void* address) {
  Scheduler& s = TheScheduler();
  for (std::size_t i = s.parked_count; i-- > 0 && most > 0;) {
    if (s.parked[i]->parked_on == address) {
      s.parked[i]->parked_on = nullptr;
      Unpark(s, i);
      --most;
    }
  }
}

}  // namespace

void SetSeed(std::uint64_t seed) {
  TheScheduler().random = seed;
}

// This is SplitMix64.
std::uint64_t Draw() {
  std::uint64_t bits = TheScheduler().random += 0x9e3779b97f4a7c15;
  bits = (bits ^ (bits >> 30)) * 0xbf58476d1ce4e5b9;
  bits = (bits ^ (bits >> 27)) * 0x94d049bb133111eb;
  return bits ^ (bits >> 31);
}

Duration Elapsed() {
  return Duration(TheScheduler().now);
}

engine::Timestamp WallTime(Duration error) {
  constexpr std::int64_t kStartOf2030 = 1'893'456'000'000'000;
  return {kStartOf2030 + (TheScheduler().now + error.count()) / 1000};
}

Duration& MachineClockError() {
  return TheScheduler().clock_error;
}

void Suspend(Duration time) {
  TheScheduler().now += time.count();
}

Process& CurrentProcess() {
  return *TheScheduler().current->process;
}

// Fibers and their stacks are never freed, because each seed has a short-lived process.
Fiber* Spawn(Process& process, std::function<void()> body) {
  constexpr std::size_t kStackBytes = std::size_t{512} << 10;
  constexpr std::size_t kGuardBytes = std::size_t{64} << 10;
  Scheduler& s = TheScheduler();
  ENGINE_CHECK(s.ready_count + s.parked_count + 1 < kMostFibers);
  void* const stack = mmap(nullptr, kStackBytes, PROT_READ | PROT_WRITE,
                           MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK, -1, 0);
  ENGINE_CHECK(stack != MAP_FAILED && mprotect(stack, kGuardBytes, PROT_NONE) == 0);
  auto* const fiber = new Fiber{.process = &process, .body = std::move(body)};
  getcontext(&fiber->context);
  fiber->context.uc_stack.ss_sp = stack;
  fiber->context.uc_stack.ss_size = kStackBytes;
  makecontext(&fiber->context, RunFiber, 0);
  s.ready[s.ready_count++] = fiber;
  return fiber;
}

void Join(Fiber* fiber) {
  while (!fiber->has_ended) {
    Park(fiber);
  }
}

void Sleep(Duration time) {
  Park(&time, Duration(TheScheduler().now + time.count()));
}

bool Park(const void* address, Duration until) {
  Scheduler& s = TheScheduler();
  s.current->parked_on = address;
  s.current->wakes_at = until.count();
  s.parked[s.parked_count++] = s.current;
  SwitchFiber();
  return s.current->parked_on == nullptr;
}

void WakeOne(const void* address) {
  WakeUpTo(1, address);
}

void WakeAll(const void* address) {
  WakeUpTo(kMostFibers, address);
}

void Lock(int& word) {
  Scheduler& s = TheScheduler();
  if (s.current->locks == 0 && s.ready_count > 0 && OneIn(8)) {
    s.ready[s.ready_count++] = s.current;
    SwitchFiber();
  }
  while (!TryLock(word)) {
    word = kContended;
    Park(&word);
  }
}

bool TryLock(int& word) {
  if (word != kFree) {
    return false;
  }
  word = kLocked;
  ++TheScheduler().current->locks;
  return true;
}

void Unlock(int& word) {
  if (word == kContended) {
    WakeAll(&word);
  }
  word = kFree;
  --TheScheduler().current->locks;
}

void EnterDatabase() {
  TheScheduler().current->is_in_database = true;
}

void LeaveDatabase() {
  TheScheduler().current->is_in_database = false;
  if (CurrentProcess().is_killed) {
    SwitchFiber();
  }
}

}  // namespace simulation
