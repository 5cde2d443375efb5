#include "tests/soak/probes.h"

#include "tests/support/poll.h"

namespace soak {
namespace {

constexpr std::chrono::milliseconds kProbeInterval(200);
// A probe that hangs must not hide that a new request would succeed.
constexpr std::chrono::seconds kProbeTimeout(1);

}  // namespace

Probes::Probes(const Site& site, const Database& database) {
  for (const Socket& socket : database.Sockets(false)) {
    // The message is logged like a row, so its commit waits for the standby.
    Start(postgres_, [url = socket.Url("postgres") + "&connect_timeout=2"] {
      return support::Sql(url, "select pg_logical_emit_message(true, 'probe', '')").ok();
    });
  }
  for (int replica = 0; replica < kReplicas; ++replica) {
    Start(writes_[replica], [&site, replica] { return site.Writes(replica, kProbeTimeout); });
    Start(proven_reads_[replica], [&site, replica] { return site.Proves(replica, kProbeTimeout); });
  }
}

Outage Probes::Stop() {
  stopping_ = true;
  threads_.clear();
  return {postgres_.longest, std::ranges::max(writes_, {}, &Gap::longest).longest,
          std::ranges::max(proven_reads_, {}, &Gap::longest).longest};
}

void Probes::Start(Gap& gap, std::function<bool()> succeeds) {
  const auto probe = [this, &gap, succeeds = std::move(succeeds)] {
    const bool succeeded = succeeds();
    const engine::MutexLock lock(mutex_);
    const engine::Duration now = engine::SystemClock().SinceBoot();
    gap.longest = std::max(gap.longest, now - gap.last_success);
    gap.last_success = succeeded ? now : gap.last_success;
    return stopping_.load();
  };
  threads_.emplace_back(
      "probe", [probe] { support::WaitFor(probe, engine::Deadline::Infinite(), kProbeInterval); });
}

}  // namespace soak
