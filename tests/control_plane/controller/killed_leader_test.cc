// Real leaders get SIGKILL in the middle of a tick.

#include <filesystem>
#include <fstream>

#include <absl/strings/str_format.h>

#include "tests/control_plane/controller/site.h"
#include "tests/support/fault_proxy.h"
#include "tests/support/seeded_random.h"

namespace plane {
namespace {

class KilledLeaderTest : public Site {
 protected:
  // Starts a leader, and kills it once it has come to `point`.
  void KillLeaderAt(const std::function<bool()>& point) {
    Start(Environment());
    EXPECT_TRUE(Eventually(point));
    a().server->Kill();
  }

  template <class Server>
  void KillLeaderWaitingFor(Server& server) {
    const std::size_t before = server.requests().size();
    server.Hold(true);
    KillLeaderAt([&] { return server.requests().size() > before; });
    server.Hold(false);
  }

  // `script` runs before `gh pr create`, and calls `hang` where the leader shall die.
  void KillLeaderInGh(const std::string& script) {
    forge->BeforeGh("hang() { : > hangs; exec sleep 600; }; [ $2 = list ] || " + script);
    KillLeaderAt([this] { return std::filesystem::remove(PathOf("forge/hangs")); });
    forge->BeforeGh("");
  }

  // The database stops hearing the leader at a random statement after its first query for evidence.
  void KillLeaderAtStatement(int statement) {
    const support::PostgresCluster& cluster = support::SharedCluster();
    const auto proxy = Must(support::FaultProxy::Start(cluster.socket_directory(), cluster.port()));
    const std::string url_file = store->flags()[1];
    std::ofstream(url_file) << proxy->Through(store->url());
    const std::size_t before = clickhouse.requests().size();
    clickhouse.Hold(true);
    Start(Environment());
    EXPECT_TRUE(Eventually([&] { return clickhouse.requests().size() > before; }));
    proxy->StopAfter(statement);
    clickhouse.Hold(false);
    EXPECT_TRUE(Eventually([&] { return proxy->HasStopped(); }));
    a().server->Kill();
    std::ofstream(url_file) << store->url();
  }

  // Returns how many different events each experiment got. A receiver drops a repeated id.
  static std::map<std::string, std::size_t> EventsBySubject(const Receiver& receiver) {
    std::map<std::string, std::set<std::string>> ids;
    for (const api::RequestPtr& request : receiver.requests()) {
      const std::string_view body = request->body();
      ids[std::string(body.substr(body.find("round-"), 8))].emplace(
          request->Header("X-Halo-Event-Id").value_or(""));
    }
    std::map<std::string, std::size_t> counts;
    for (const auto& [subject, seen] : ids) {
      counts[subject] = seen.size();
    }
    return counts;
  }
};
ON_STORES(KilledLeaderTest, "Postgres");

TEST_P(KilledLeaderTest, TwentyKillsLoseAndRepeatNothing) {
  constexpr int kRounds = 20;
  std::string documents;
  for (int round = 0; round < kRounds; ++round) {
    const std::string name = absl::StrFormat("round-%02d", round);
    documents += round % 2 == 0 ? GuardedExperiment(name) : CanaryRollout(name);
  }
  Replace("policy/policy.yaml", "status: running", "status: draft");
  Write("policy/a.yaml", documents);
  UseForge();
  support::SeededRandom random;
  const std::function<void()> deaths[] = {
      [this] { KillLeaderWaitingFor(clickhouse); },
      [this] { KillLeaderInGh("hang"); },
      [this] { KillLeaderInGh("trap hang EXIT"); },
      [this] { KillLeaderWaitingFor(slack); },
      [this] { KillLeaderWaitingFor(webhook); },
      [&] { KillLeaderAtStatement(static_cast<int>(random.NextU64() % 20)); },
      [&] { KillLeaderAtStatement(static_cast<int>(20 + (random.NextU64() % 40))); }};
  std::map<std::string, std::size_t> expected;
  for (int round = 0; round < kRounds && !HasFailure(); ++round) {
    const std::string name = absl::StrFormat("round-%02d", round);
    MakeWorse(round % 2 == 0 ? name : name + "-exp");
    StopA();
    deaths[round % std::size(deaths)]();
    // LeaderTest waits for a lease to expire by itself.
    Must(support::Sql(store->owner_url(), "update halo_leases set expires_at = now()"));
    EXPECT_EQ(RunTick(), 0) << a().server->process().Stderr();
    expected[name] = 1;
    EXPECT_EQ(forge->PullRequests(), round + 1);
    EXPECT_EQ(EventsBySubject(webhook), expected);
    EXPECT_EQ(EventsBySubject(slack), expected);
    EXPECT_EQ(a().Get("/api/v1/audit?action=experiment.kill").Count("/entries"), round + 1);
  }
  EXPECT_THAT(a().Get("/api/v1/effects").body, Not(HasSubstr(R"("pending")")));
}

}  // namespace
}  // namespace plane
