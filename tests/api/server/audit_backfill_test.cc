// A server is ready from the newest audit entries, and verifies the older ones in the background.

#include <gmock/gmock.h>

#include "api/control/audit/audit_page.h"
#include "api/control/audit/export/chain.h"
#include "api/server/server.h"
#include "engine/startup/checkpoint_store.h"
#include "projections/audit.h"
#include "tests/api/replica/hooked_engine.h"
#include "tests/support/http_client.h"
#include "tests/support/poll.h"
#include "tests/support/private_directory.h"
#include "tests/support/row_builder.h"

namespace api {
namespace {

using testing::HasSubstr;

class AuditBackfillTest : public testing::Test {
 protected:
  void SetUp() override {
    journal.hooks.before_scan = [this] {
      return scans_left-- > 0 ? absl::OkStatus() : absl::UnavailableError("away");
    };
    Start();
    for (int i = 0; i < 12; ++i) {
      ASSERT_EQ(Call("POST", "/api/v1/toggles/t" + std::to_string(i) + "/kill").status, 200);
    }
    server.reset();
    follower.UseCheckpoints(std::bind_front(engine::SkipToNewestRows, std::ref(journal), 2));
    scans_left = 1;
    ASSERT_OK(follower.Replay(journal, std::nullopt, support::Soon()));
    ASSERT_TRUE(follower.view()->streams.front().is_partial);
  }

  // The backfill fails until `scans_left` is raised.
  void Start(ServerOptions options = {}) {
    options.drain_grace = std::chrono::milliseconds(1);
    options.listen = "127.0.0.1:0";
    options.of<CredentialsCapability>().tokens = *AdminTokens::Parse("ops:token");
    options.of<MaintenanceCapability>().checkpoints.audit_rows = 2;
    scans_left = 2;
    server = Server::Start(store, std::move(options)).value();
  }
  // The rebuild fails until `scans_left` is raised.
  void StartRebuild() {
    engine::Follower& audit = server->store().audit().follower();
    scans_left = 100;
    ASSERT_OK(audit.AwaitBackfill(support::Soon()));
    scans_left = 0;
    audit.Rebuild({&schemas::kAuditStream, 1}, absl::UnavailableError("a test asked for it"));
  }
  support::HttpResponse Call(const std::string& method, const std::string& path) const {
    return support::HttpClient("http://" + server->address())
        .Call({method,
               path,
               method == "POST" ? R"({"reason":"test"})" : "",
               {{"Authorization", "Bearer token"}}})
        .value();
  }

  std::atomic<int> scans_left = 0;
  dispatch_test::HookedEngine store;
  support::HookedJournal& journal = static_cast<support::HookedJournal&>(store.journal());
  engine::Follower follower{projections::AuditProjections()};
  std::unique_ptr<Server> server;
};

TEST_F(AuditBackfillTest, OtherRequestsGoOnWhileSearchesWait) {
  Start();
  std::atomic<bool> is_released = false;
  std::vector<engine::Thread> searches;
  while (searches.size() < 16) {
    searches.emplace_back("search", [&] {
      const std::string body = Call("GET", "/api/v1/audit?target=t0").body;
      EXPECT_TRUE(is_released);
      EXPECT_THAT(body, HasSubstr(R"("target":"t0")"));
      EXPECT_THAT(body, HasSubstr(R"("verified":true)"));
    });
  }
  EXPECT_EQ(Call("POST", "/api/v1/toggles/t0/unkill").status, 200);
  EXPECT_EQ(Call("GET", "/api/v1/streams").status, 200);
  EXPECT_EQ(Call("GET", "/api/hyperfleet/v1/clusters?as_of=1").status, 200);
  is_released = true;
  scans_left = 1;
}

TEST_F(AuditBackfillTest, SearchWaitsForRebuild) {
  Start();
  StartRebuild();
  const engine::Thread search("search", [&] {
    EXPECT_THAT(Call("GET", "/api/v1/audit").body, HasSubstr(R"("total":12,"verified":true)"));
  });
  EXPECT_EQ(Call("GET", "/api/v1/streams").status, 200);
  EXPECT_TRUE(support::WaitFor([&] { return scans_left < 0; }, support::Soon()));
  scans_left = 100;
}

TEST_F(AuditBackfillTest, SearchGets503IfRebuildOutlastsTimeout) {
  support::ExpectErrorLogs();
  ServerOptions options;
  options.transport.request_timeout = std::chrono::milliseconds(200);
  Start(std::move(options));
  StartRebuild();
  const support::HttpResponse response = Call("GET", "/api/v1/audit");
  EXPECT_EQ(response.status, 503);
  EXPECT_THAT(response.body, HasSubstr("still being verified"));
}

TEST_F(AuditBackfillTest, HistoryGets503DuringRebuild) {
  support::ExpectErrorLogs();
  const auto policy = support::PrivateDirectory::Make().value();
  ASSERT_OK(policy->Write("halos.yaml", "org: acme\n"));
  ASSERT_OK(policy->Write("toggle.yaml",
                          "{apiVersion: halos.dev/v1, kind: Toggle, name: t0, description: A test, "
                          "owner: ops, expires: 2036-01-01, axis: client}\n"));
  ServerOptions options;
  options.of<PolicyCapability>().directory = policy->path();
  Start(std::move(options));
  StartRebuild();
  EXPECT_EQ(Call("GET", "/api/v1/toggles/t0").status, 503);
  scans_left = 100;
  EXPECT_TRUE(support::WaitFor([&] { return Call("GET", "/api/v1/toggles/t0").status == 200; },
                               support::Soon()));
  EXPECT_THAT(Call("GET", "/api/v1/toggles/t0").body, HasSubstr(R"("action":"toggle.kill")"));
  server.reset();
}

TEST_F(AuditBackfillTest, ARebuildOvertakesABackfillThatHangs) {
  std::atomic<int> scans = 0;
  std::atomic<bool> is_refolded = false;
  journal.hooks.before_scan = [&] {
    if (++scans == 1) {
      follower.RebuildDiverged({&schemas::kAuditStream, 1});
      EXPECT_TRUE(support::WaitFor([&] { return is_refolded.load(); }, support::Soon()));
    }
    return absl::OkStatus();
  };
  const engine::Rebuilder rebuilder(journal, follower,
                                    {.max_jitter = {}, .refolded = [&] { is_refolded = true; }});
  ASSERT_TRUE(support::WaitFor([&] { return is_refolded.load(); }, support::Soon()));
  ASSERT_OK(follower.AwaitBackfill(support::Soon()));
  EXPECT_EQ(scans, 3) << "the first backfill belongs to the dropped state";
}

TEST_F(AuditBackfillTest, NeverCallsADamagedAuditVerified) {
  support::ExpectErrorLogs();
  store.SetOnRows([](std::vector<engine::Record>& rows) {
    for (engine::Record& row : rows) {
      row.checksum += row.stream == schemas::kAuditStream && Raw(row.position) == 3 ? 1 : 0;
    }
  });
  scans_left = 2;
  ASSERT_OK(follower.Backfill(journal, support::Soon()));
  ASSERT_OK(follower.Refold(journal, support::Soon()));
  const auto page = ReadAuditPage({}, follower.view()->streams.front(), journal, support::Soon());
  EXPECT_THAT(page.value().verify_error, HasSubstr("position 3: the checksum"));
}

TEST_F(AuditBackfillTest, APartialAuditGivesNoPageNoExportAndNoCut) {
  const engine::ViewPtr view = follower.view();
  EXPECT_EQ(ReadAuditPage({}, view->streams.front(), journal, support::Soon()).status(),
            engine::BackfillError());
  EXPECT_EQ(ReadChainAfter({}, 10, *view, journal).status(), engine::BackfillError());
  EXPECT_EQ(engine::ImageIn<projections::AuditTrail>(*view).value()->first(), 1U);
}

TEST_F(AuditBackfillTest, APartialAuditIsNotSaved) {
  ASSERT_OK_AND_ASSIGN(const auto directory, support::PrivateDirectory::Make());
  ServerOptions options;
  options.snapshot_dir = directory->path();
  Start(std::move(options));
  server.reset();
  ASSERT_OK_AND_ASSIGN(const auto snapshots, engine::SnapshotDirectory::Open(directory->path()));
  EXPECT_EQ(snapshots.List("main").value().size(), 1U);
  EXPECT_TRUE(snapshots.List("audit").value().empty());
}

TEST_F(AuditBackfillTest, KeepsTheEntriesThatArriveMeanwhile) {
  Start();
  support::HookedJournal meanwhile(store.journal());
  meanwhile.hooks.before_scan = [&] {
    EXPECT_EQ(Call("POST", "/api/v1/toggles/t0/unkill").status, 200);
    follower.Deliver(journal.ReadAfter(follower.cursors(), support::Soon()).value());
    return absl::OkStatus();
  };
  scans_left = 2;
  ASSERT_OK(follower.Backfill(meanwhile, support::Soon()));
  const auto page = ReadAuditPage({}, follower.view()->streams.front(), journal, support::Soon());
  EXPECT_EQ(page.value().entries.size(), 13U);
  EXPECT_EQ(page->verify_error, "");
}

TEST_F(AuditBackfillTest, KeepsTheStateIfItMeetsARestoreFirst) {
  support::ExpectErrorLogs();
  const engine::Tx last = follower.view()->tx;
  engine::Tx kept = engine::Tx::kBeforeFirst;
  follower.KeepLostHistory([&kept](const engine::ViewPtr& view) { kept = view->tx; }, {});
  const auto restored = engine::memory::Open(schemas::Streams());
  ASSERT_OK(follower.Backfill(restored->journal(), support::Soon()));
  EXPECT_EQ(kept, last);
}

}  // namespace
}  // namespace api
