// Shows whether eight replicas of the server find back to their rate after a stall of the journal's
// lock, of the standby or of the disk. They are 1 ms from PgBouncer, and 64 clients create
// clusters. A round compares the second before a stall with the one that begins 2 seconds after it.

#include "bench/support/stalls.h"

#include <algorithm>
#include <iostream>

#include <absl/strings/str_format.h>

#include "bench/load/halo_site.h"
#include "bench/support/loop.h"
#include "bench/targets/table.h"
#include "engine/base/thread.h"

namespace bench {
namespace {

constexpr std::size_t kStalledReplicas = 8;
constexpr std::size_t kStalledClientsEach = 8;

// The load never pauses, because an empty queue would end any collapse.
Round MeasureRecovery(const StallingCluster& cluster, HaloSite& site, Stall stall,
                      engine::Duration length) {
  const engine::Duration before = Now() + length / 2;
  const engine::Duration after = before + length + kShortStall + kRecoveryTime;
  const engine::Thread stalling("stall", [&] {
    Pause(before + length - Now());
    cluster.StallWriters(stall, site.database_url());
  });
  Round round;
  const double share = 1 / std::chrono::duration<double>(length).count();
  const CallSource creates = site.fleet().Calls(FleetWork::kCreates);
  const auto next = [&](std::size_t server) {
    LoadCall call = creates(server);
    call.on_reply = [&, acknowledge = std::move(call.on_reply)](const LoadReply& reply) {
      const engine::Duration now = Now();
      round.baseline += now >= before && now < before + length ? share : 0;
      round.halo += now >= after && now < after + length ? share : 0;
      return acknowledge(reply);
    };
    return call;
  };
  HttpLoad load(site.target(), kStalledClientsEach);
  load.RunFor(after + length - Now(), next);
  return round;
}

std::vector<Row> MeasureStalls(int rounds, engine::Duration length) {
  StallingCluster cluster;
  std::vector<Row> rows;
  for (const Stall stall : {Stall::kLock, Stall::kDisk, Stall::kStandby}) {
    if (stall == Stall::kStandby) {
      cluster.AddStandby();
    }
    HaloSite site({}, cluster.postgres());
    site.AddReplicas(kStalledReplicas);
    const std::string work = absl::StrFormat("creates on 8 replicas, after a stall of the %s",
                                             kStallNames[static_cast<std::size_t>(stall)]);
    rows.push_back({{work, "before the stall", Measure::kRate, kMustOfRecovery}, {}});
    for (int round = 0; round < rounds; ++round) {
      rows.back().rounds.push_back(MeasureRecovery(cluster, site, stall, length));
    }
  }
  return rows;
}

}  // namespace
}  // namespace bench

int main(int argc, char** /*argv*/) {
  if (argc > 1) {
    std::cerr << "usage: ./dev bench stalls\n";
    return 2;
  }
  const std::vector<bench::Row> rows = bench::MeasureStalls(3, std::chrono::seconds(1));
  std::cout << bench::TableOf(rows);
  return std::ranges::any_of(rows, bench::MissesMust) ? 1 : 0;
}
