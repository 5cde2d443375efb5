#include "tests/soak/faults.h"

#include "tests/control_plane/devices/calls.h"
#include "tests/soak/administrator.h"
#include "tests/soak/violation.h"

namespace soak {
namespace {

using plane::Must;
using support::FaultProxy;

void Endure(const Scene& scene) {
  scene.load.RunFor(scene.step.duration);
}

void OnEveryReplica(const std::function<void(int)>& action) {
  for (int replica = 0; replica < kReplicas; ++replica) {
    action(replica);
  }
}

// One replica's trouble must not keep the journal's lock from the others.
void EndureWithoutVictim(const Scene& scene) {
  Endure(scene);
  for (int other = 1; other < kReplicas; ++other) {
    scene.site.AwaitService((scene.step.replica + other) % kReplicas);
  }
}

void KillReplica(const Scene& scene, Pair& /*pair*/) {
  scene.site.Stop(scene.step.replica, SIGKILL);
  EndureWithoutVictim(scene);
  scene.site.Start(scene.step.replica);
}

void RestartReplica(const Scene& scene, Pair& /*pair*/) {
  scene.site.Stop(scene.step.replica, SIGTERM);
  scene.site.Start(scene.step.replica, std::chrono::seconds(scene.step.variant % 241 - 120));
  Endure(scene);
}

void PauseReplica(const Scene& scene, Pair& /*pair*/) {
  scene.site.process(scene.step.replica).Signal(SIGSTOP);
  EndureWithoutVictim(scene);
  scene.site.process(scene.step.replica).Signal(SIGCONT);
}

void Partition(const Scene& scene, Pair& /*pair*/) {
  for (const auto& proxy : scene.site.proxies(scene.step.replica)) {
    proxy->Hold(static_cast<FaultProxy::Direction>(scene.step.variant % 3));
  }
  EndureWithoutVictim(scene);
  for (const auto& proxy : scene.site.proxies(scene.step.replica)) {
    if (scene.step.variant % 2 == 0) {
      proxy->CutAll();
    }
    proxy->Release();
  }
}

// The replica's machine goes silent in the middle of a request, several times.
void Vanish(const Scene& scene, Pair& pair) {
  constexpr int kTimes = 4;
  FaultProxy& proxy = *scene.site.proxies(scene.step.replica)[pair.primary_index()];
  Step part = scene.step;
  part.duration /= kTimes;
  for (int i = 0; i < kTimes; ++i) {
    proxy.StopAfter(scene.step.variant % 50 + i);
    Await("the replica has vanished", [&] { return proxy.HasStopped(); });
    EndureWithoutVictim({part, scene.site, scene.load, scene.checks, scene.recoveries});
    proxy.CutAll();
    scene.site.AwaitService(scene.step.replica);
  }
}

void KillPooler(const Scene& scene, Pair& pair) {
  pair.pooler().Kill();
  Endure(scene);
  Must(pair.pooler().StartAgain());
}

// The clock stays wrong during the faults that follow.
void StepClock(const Scene& scene, Pair& pair) {
  pair.SetClock(std::chrono::seconds(scene.step.variant % 181 - 90));
  Endure(scene);
}

void KeepEndingSessions(const Scene& scene, Pair& pair, const std::string& condition) {
  const auto end = engine::Deadline::After(scene.step.duration);
  while (!end.HasPassed()) {
    Must(support::Sql(pair.Url("postgres"),
                      "select pg_terminate_backend(pid) from pg_stat_activity where " + condition));
    scene.load.RunFor(std::chrono::milliseconds(700));
  }
}

void EndSessions(const Scene& scene, Pair& pair) {
  KeepEndingSessions(scene, pair, "datname = 'halo'");
}

void CrashPostgres(const Scene& scene, Pair& pair) {
  Pair::Crash(pair.primary());
  Endure(scene);
  Must(pair.primary().StartAgain());
  pair.AwaitStandby();
}

void PausePostgres(const Scene& scene, Pair& pair) {
  SignalServer(pair.primary().postmaster_pid(), SIGSTOP);
  Endure(scene);
  SignalServer(pair.primary().postmaster_pid(), SIGCONT);
}

// Counting a wrong token is a write, which waits for the standby.
void SendWrongTokens(const Site& site, int replica, int round) {
  constexpr int kCallers = 2 * kMaxConnections;
  std::vector<engine::Thread> callers;
  for (int i = 0; i < kCallers; ++i) {
    callers.emplace_back("wrong-token", [&site, replica, number = round * kCallers + i] {
      const auto token = plane::From(plane::AddressNumber(number), plane::Bearer("wrong"));
      site.Call(replica, {"GET", "/api/v1/gateway/killswitch", "", token}, kPatience).IgnoreError();
    });
  }
}

void StopStandby(const Scene& scene, Pair& pair) {
  Pair::Crash(pair.standby());
  // The pooler has a limit of its own.
  const int replica = scene.step.replica % kPooledReplica;
  constexpr int kRounds = 3;
  for (int round = 0; round < kRounds; ++round) {
    SendWrongTokens(scene.site, replica, round);
    scene.load.RunFor(scene.step.duration / kRounds);
  }
  // Sessions that the replica has closed may need a moment to end.
  Await<Violation>(Numbered("replica", replica) + " keeps to --database-max-conns", [&] {
    const auto sessions = support::SqlValue(
        pair.Url("postgres"), "select count(*) from pg_stat_activity where application_name = '" +
                                  Numbered("replica", replica) + "'");
    return sessions.ok() && std::stoi(*sessions) <= kMaxConnections;
  });
  Must(pair.standby().StartAgain());
  pair.AwaitStandby();
}

void FailOver(const Scene& scene, Pair& pair) {
  pair.FailOver();
  scene.load.RunFor(scene.step.duration / 4);
  pair.RebuildStandby();
}

// A commit shows once its wait for the standby is cut, and the failover then loses it.
void FailOverAfterCutWaits(const Scene& scene, Pair& pair) {
  scene.checks.SettleFully();
  scene.load.shared().checker.Restore({}, model::BeforeUnknownLoss);
  scene.load.shared().unreplicated = true;
  scene.checks.AllowChangedHistory();
  Pair::Crash(pair.standby());
  scene.load.RunFor(std::chrono::milliseconds(300));
  if (scene.step.variant % 2 == 0) {
    Pair::Crash(pair.primary());
    Must(pair.primary().StartAgain());
  }
  KeepEndingSessions(scene, pair, "wait_event = 'SyncRep'");
  FailOver(scene, pair);
}

// The old primary boots again while no replica can reach the new one.
void ReviveOldPrimary(const Scene& scene, Pair& pair) {
  pair.FailOver();
  const auto spare = pair.StartSpareStandby();
  AwaitAll(scene);
  scene.load.RunFor(scene.step.duration / 2);
  Must(pair.standby().StartAgain());
  const auto link = [&](int replica) -> FaultProxy& {
    return *scene.site.proxies(replica)[pair.primary_index()];
  };
  OnEveryReplica([&](int replica) {
    link(replica).Hold(FaultProxy::Direction::kBoth);
    link(replica).CutAll();
  });
  scene.load.RunFor(scene.site.request_timeout() + scene.step.duration);
  OnEveryReplica([&](int replica) { link(replica).Release(); });
  AwaitAll(scene);
  Must(spare->Stop(support::StopMode::kImmediate));
  pair.RebuildStandby();
}

void FailOverToLaggingStandby(const Scene& scene, Pair& pair) {
  FailOverWithLoss(pair, [&](const Loss& loss) { LoseWrites(scene, loss); });
}

// With `stops_replicas` it follows the runbook.
void BackUpAndRestore(const Scene& scene, bool stops_replicas) {
  LoseWrites(scene, {.fork = [&] { scene.site.BackUp("backup"); },
                     .lose = [&] { scene.site.Restore("backup"); },
                     .stops_replicas = stops_replicas});
}

void SwitchLeader(const Scene& scene, Patroni& patroni) {
  patroni.SwitchOver();
  patroni.AwaitPrimary(patroni.leader());
  AwaitAll(scene);
}

void CrashLeadingPostgres(const Scene& scene, Patroni& patroni) {
  patroni.SignalPostgres(patroni.leader(), SIGKILL);
  AwaitAll(scene);
}

void KillMachine(const Scene& scene, Patroni& patroni, int member) {
  patroni.SignalMachine(member, SIGKILL);
  patroni.AwaitPrimary(member);
  AwaitAll(scene);
  Endure(scene);
  patroni.Start(member);
}

// The old leader wakes up believing that it still is the primary.
void FreezeLeader(const Scene& scene, Patroni& patroni) {
  patroni.SignalMachine(patroni.leader(), SIGSTOP);
  patroni.AwaitPrimary(patroni.leader());
  AwaitAll(scene);
  Endure(scene);
  patroni.SignalMachine(patroni.leader(), SIGCONT);
}

}  // namespace

void AwaitAll(const Scene& scene) {
  OnEveryReplica([&](int replica) { scene.site.AwaitService(replica); });
}

// The replicas demand a synchronous standby, so a receiver of the log stands in for the one that
// lags. It is lost with the primary.
void FailOverWithLoss(Pair& pair, const std::function<void(const Loss&)>& course) {
  std::optional<Pair::LogReceiver> receiver;
  course({.fork = [&] { receiver = pair.LetStandbyLag(); },
          .lose =
              [&] {
                pair.FailOver();
                receiver.reset();
                receiver = Pair::StartLogReceiver(pair.primary());
              }});
  receiver.reset();
  pair.RebuildStandby();
}

Faults<Pair> PairFaults() {
  Faults<Pair> faults = {
      {"kill-replica", KillReplica},
      {"restart-replica", RestartReplica},
      {"pause-replica", PauseReplica},
      {"partition", Partition},
      {"vanish", Vanish},
      {"kill-pooler", KillPooler},
      {"step-clock", StepClock},
      {"end-sessions", EndSessions},
      {"crash-postgres", CrashPostgres},
      {"pause-postgres", PausePostgres},
      {"stop-standby", StopStandby},
      {"failover", FailOver},
      {"failover-after-cut-waits", FailOverAfterCutWaits},
      {"failover-async", FailOverToLaggingStandby},
      {"revive-old-primary", ReviveOldPrimary},
      {"restore", [](const Scene& scene, Pair&) { BackUpAndRestore(scene, true); }},
      {"restore-while-serving", [](const Scene& scene, Pair&) { BackUpAndRestore(scene, false); }},
  };
  faults.merge(AdministratorsOperations());
  return faults;
}

const Faults<Patroni>& PatroniFaults() {
  static const Faults<Patroni> faults = {
      {"switchover", SwitchLeader},
      {"crash-postgres", CrashLeadingPostgres},
      {"kill-leader",
       [](const Scene& scene, Patroni& patroni) { KillMachine(scene, patroni, patroni.leader()); }},
      {"freeze-leader", FreezeLeader},
      {"kill-standby",
       [](const Scene& scene, Patroni& patroni) {
         KillMachine(scene, patroni, patroni.synchronous_standby());
       }},
  };
  return faults;
}

BadNetwork::BadNetwork(const Site& site, const Step& step) : site_(site) {
  if (step.network == Network::kSlow) {
    OnEveryReplica([&](int replica) {
      for (const auto& proxy : site_.proxies(replica)) {
        proxy->Delay(std::chrono::milliseconds(1 + (step.variant + 7 * replica) % 20));
      }
    });
  } else if (step.network == Network::kCutsCommits) {
    cutter_ = engine::Thread("cutter", [this, seed = step.variant] {
      support::SeededRandom random(seed);
      const auto cut = [&] {
        const auto when = static_cast<FaultProxy::Cut>(random.Below(2));
        for (const auto& proxy : site_.proxies(static_cast<int>(random.Below(kReplicas)))) {
          proxy->CutNextCommit(when);
        }
        return stopping_.load();
      };
      // The cuts end in time for a slow machine to recover on a sound network.
      support::WaitFor(cut, engine::Deadline::After(kPatience / 4), std::chrono::milliseconds(200));
    });
  }
}

BadNetwork::~BadNetwork() {
  stopping_ = true;
  OnEveryReplica([this](int replica) {
    for (const auto& proxy : site_.proxies(replica)) {
      proxy->Delay({});
    }
  });
}

}  // namespace soak
