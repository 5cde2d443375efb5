#include "tests/soak/load.h"

#include "tests/soak/violation.h"

namespace soak {
namespace {

constexpr int kClients = 3 * kReplicas;
constexpr std::size_t kRememberedDevices = 16;

}  // namespace

Load::Load(const Site& site, std::uint64_t seed, double rate)
    : site_(site), rate_(rate), random_(seed) {
  for (int i = 0; i < kClients; ++i) {
    threads_.emplace_back("client", [this, i, own = random_.NextU64()] {
      try {
        Work(Client(site_, shared_, own, i % kReplicas, i >= kReplicas), own + 1);
      } catch (const std::exception&) {
        const engine::MutexLock lock(mutex_);
        failure_ = failure_ ? failure_ : std::current_exception();
        stopping_ = true;
        changed_.SignalAll();
      }
    });
  }
}

Load::~Load() {
  const engine::MutexLock lock(mutex_);
  stopping_ = true;
  changed_.SignalAll();
}

void Load::Work(Client client, std::uint64_t seed) {
  support::SeededRandom random(seed);
  const auto longest_rest_micros = static_cast<std::uint64_t>(2e6 * kClients / rate_) + 1;
  bool is_working = false;
  while (true) {
    const auto rested =
        engine::Deadline::After(std::chrono::microseconds(random.Below(longest_rest_micros)));
    bool finishes = false;
    {
      const engine::MutexLock lock(mutex_);
      while (!stopping_ && !is_working && paused_) {
        changed_.Wait(mutex_);
      }
      working_ += std::exchange(is_working, true) ? 0 : 1;
      while (!stopping_ && !paused_ && changed_.WaitUntil(mutex_, rested)) {
      }
      if (stopping_) {
        return;
      }
      finishes = paused_;
    }
    if (!finishes) {
      client.DoAnything();
      continue;
    }
    Await<Violation>("a batch of usage is acknowledged",
                     [&] { return client.Finish() || IsStopping(); });
    is_working = false;
    const engine::MutexLock lock(mutex_);
    --working_;
    changed_.SignalAll();
  }
}

bool Load::IsStopping() {
  const engine::MutexLock lock(mutex_);
  return stopping_;
}

void Load::RunFor(engine::Duration duration) {
  Resume();
  {
    const auto end = engine::Deadline::After(duration);
    const engine::MutexLock lock(mutex_);
    while (!failure_ && changed_.WaitUntil(mutex_, end)) {
    }
  }
  ThrowIfViolated();
}

void Load::Resume() {
  const engine::MutexLock lock(mutex_);
  paused_ = false;
  changed_.SignalAll();
}

void Load::Pause() {
  {
    const engine::MutexLock lock(mutex_);
    paused_ = true;
    changed_.SignalAll();
    while (!failure_ && working_ > 0) {
      changed_.Wait(mutex_);
    }
  }
  ThrowIfViolated();
}

void Load::ThrowIfViolated() {
  const engine::MutexLock lock(mutex_);
  if (failure_) {
    std::rethrow_exception(failure_);
  }
}

void Load::ReadEverything() {
  for (int replica = 0; replica < kReplicas; ++replica) {
    ClientOf(replica).ReadEverything();
  }
}

void Load::ForgetDevices() {
  const engine::MutexLock lock(shared_.mutex);
  std::vector<Shared::Device>& devices = shared_.devices;
  const auto forget = [this](const Shared::Device& device) {
    shared_.checker.Forget(device.name);
    return true;
  };
  // An unused enrollment token expires, which the model does not know.
  std::erase_if(
      devices, [&](const auto& device) { return device.enrolled.token.empty() && forget(device); });
  while (devices.size() > kRememberedDevices) {
    const auto drawn = devices.begin() + static_cast<int>(random_.Below(devices.size()));
    forget(*drawn);
    devices.erase(drawn);
  }
}

Checker::Backup Load::BackUp() {
  const engine::MutexLock lock(shared_.mutex);
  for (Shared::Device& device : shared_.devices) {
    device.is_backed_up = !device.enrolled.id.empty();
  }
  return shared_.checker.Save();
}

void Load::Restore(const Checker::Backup& backup, const Checker::LossRule& rule) {
  shared_.checker.Restore(backup, rule);
  const engine::MutexLock lock(shared_.mutex);
  // A tag names a position, and the restored history uses positions again.
  shared_.resources.clear();
  // Nobody revokes a lost device, whose id is unknown until its revocation brings it back.
  for (Shared::Device& device : shared_.devices) {
    if (!device.is_backed_up) {
      device.enrolled.id.clear();
    }
  }
}

}  // namespace soak
