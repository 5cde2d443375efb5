#include "tests/soak/administrator.h"

#include "tests/soak/denials.h"
#include "tests/soak/violation.h"

namespace soak {
namespace {

// A running replica refuses the old primary's timeline, so all are restarted.
void GoBack(const Scene& scene, Pair& pair) {
  FailOverWithLoss(pair, [&](const Loss& failover) {
    LoseWritesTwice(scene, failover, {.fork = {}, .lose = failover.lose, .stops_replicas = true});
  });
}

void RestoreTwice(const Scene& scene, Pair& /*pair*/) {
  const auto restore = [&site = scene.site](const char* name, bool stops_replicas) {
    return Loss{.fork = [&site, name] { site.BackUp(name); },
                .lose = [&site, name] { site.Restore(name); },
                .stops_replicas = stops_replicas};
  };
  const int way = scene.step.variant / 250;
  LoseWritesTwice(scene, restore("backup", way % 2 == 0), restore("later-backup", way < 2));
}

void CheckNothingIsServed(const Site& site, int replica) {
  const std::vector<support::HttpRequest> requests = {
      {"GET", "/api/v1/gateway/killswitch", "", plane::Bearer(plane::kGatewayToken)},
      {"GET", "/api/hyperfleet/v1/channels", "", plane::As("operator")},
      OperatorsPost("/api/v1/users/probe/revoke-sessions")};
  for (const support::HttpRequest& request : requests) {
    const auto answer = site.Call(replica, request, kPatience);
    if (answer.ok() && answer->status != 503) {
      throw Violation(Numbered("replica", replica) + " answered " + request.path +
                      " on an empty database with " + answer->Said());
    }
  }
}

void AwaitRefusal(Site& site, int replica) {
  Await<Violation>(Numbered("replica", replica) + " says that the store is not its own", [&] {
    site.KeepRunning(replica);
    const auto ready = site.Call(replica, {"GET", "/readyz"}, kPatience);
    CheckNothingIsServed(site, replica);
    return ready.ok() && ready->status == 503 && Occurrences(ready->body, "--accept-store") > 0;
  });
}

// The victim is a witness, and may be the only one.
void EndureEmptyDatabase(const Scene& scene, const Pair& pair) {
  Site& site = scene.site;
  const int victim = scene.step.replica;
  for (int replica = 0; replica < kReplicas; ++replica) {
    AwaitRefusal(site, replica);
  }
  scene.load.RunFor(scene.step.duration / 2);
  site.Stop(victim, scene.step.variant / 250 % 2 == 0 ? SIGKILL : SIGTERM);
  site.Start(victim);
  AwaitRefusal(site, victim);
  scene.load.RunFor(scene.step.duration / 2);
  for (const std::string table : {"halo_journal", "halo_budget_buckets"}) {
    if (!plane::Must(support::Sql(pair.Url("halo"), "select from " + table)).empty()) {
      throw Violation("a replica has written to " + table + " of the empty database");
    }
  }
}

void EmptyDatabase(const Scene& scene, Pair& pair) {
  LoseWrites(scene, {.fork = [&] { scene.site.BackUp("backup"); },
                     .lose = [&] { scene.site.Empty(); },
                     .stops_replicas = scene.step.variant < 500,
                     .repair =
                         [&] {
                           EndureEmptyDatabase(scene, pair);
                           scene.site.Restore("backup");
                         }});
}

// Repeats statements that Postgres has chosen as the victim of a deadlock.
void Administer(support::Session& session, const std::string& statements) {
  Await("Postgres does: " + statements, [&] {
    const support::Answer answer = session.Run(statements);
    if (answer.sqlstate == "40P01") {
      session.Run("rollback");
    } else if (!answer.ok) {
      throw std::runtime_error(statements + " failed: " + answer.message);
    }
    return answer.ok;
  });
}

// The rewritten table is empty to a snapshot from before the rewrite. So in each round the pooled
// replica is asked for a new kill list while the table is locked.
void RewriteTable(const Scene& scene, Pair& pair) {
  constexpr int kRounds = 6;
  support::Session session(pair.Url("halo"));
  Client client = scene.load.ClientOf(scene.step.replica % kPooledReplica);
  for (int round = 0; round < kRounds; ++round) {
    client.FlipKill();
    Administer(session, "begin; lock table halo_journal");
    session.Send(
        "alter table halo_journal alter flags type smallint using flags + 0; "
        "select pg_sleep(0.2); commit");
    client.ReadKills(kPooledReplica);
    if (const support::Answer answer = session.Finish(); !answer.ok) {
      throw std::runtime_error("the rewrite failed: " + answer.message);
    }
    scene.load.RunFor(scene.step.duration / kRounds);
  }
  Administer(session, scene.step.variant % 2 == 0 ? "vacuum full halo_journal"
                                                  : "cluster halo_journal using halo_journal_pkey");
}

// One client holds a snapshot and every table, as pg_dump does. Another forgets its transaction.
void HoldSnapshot(const Scene& scene, Pair& pair) {
  pair.LeaveSnapshotOpen();
  const std::string tables = plane::Must(support::SqlValue(
      pair.Url("halo"),
      "select string_agg(tablename, ',') from pg_tables where schemaname = 'public'"));
  support::Session dump(pair.Url("halo"));
  Administer(dump, "begin isolation level repeatable read; lock table " + tables +
                       " in access share mode; select");
  scene.load.RunFor(scene.step.duration);
  plane::Must(support::Sql(pair.Url("halo"), "vacuum (analyze, truncate false) " + tables));
  scene.checks.Settle();
}

// The subscriber takes the standby's place, so every URL names both servers.
void MoveLogically(const Scene& scene, Pair& pair) {
  {
    const auto receivers = pair.StartSubscriber();
    AwaitAll(scene);
    const int victim = scene.step.replica;
    support::FaultProxy& link = *scene.site.proxies(victim)[pair.primary_index()];
    link.Hold(support::FaultProxy::Direction::kBoth);
    link.CutAll();
    const auto end =
        engine::Deadline::After(2 * scene.site.request_timeout() + scene.step.duration);
    while (!end.HasPassed()) {
      if (scene.site.Writes(victim, kPatience) || scene.site.Proves(victim, kPatience)) {
        throw Violation(Numbered("replica", victim) + " served from a logical subscriber");
      }
      scene.load.RunFor(std::chrono::milliseconds(300));
    }
    link.Release();
    AwaitAll(scene);
    pair.MoveToSubscriber();
    scene.load.RunFor(scene.step.duration / 2);
  }
  pair.RebuildStandby();
}

}  // namespace

Faults<Pair> AdministratorsOperations() {
  return {
      {"go-back", GoBack},
      {"restore-twice", RestoreTwice},
      {"empty-database", EmptyDatabase},
      {"rewrite-table", RewriteTable},
      {"hold-snapshot", HoldSnapshot},
      {"logical-move", MoveLogically},
  };
}

}  // namespace soak
