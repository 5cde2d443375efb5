// These tests run replicas whose configuration files have different kinds.

#include "api/admin/kinds/peers.h"
#include "tests/control_plane/kinds/fixture.h"
#include "tests/support/session.h"

namespace plane::kind_cases {
namespace {

class KindsRollTest : public Plane {};
ON_STORES(KindsRollTest, "Postgres");

TEST_P(KindsRollTest, AnOldReplicaNeitherReconcilesNorRemovesByItsOwnFile) {
  flags["config"] = Write(
      "old.yaml", "entities: [{kind: Database, plural: databases, required_adapters: [one]}]");
  Start();
  flags["config"] = Write("new.yaml", R"(entities:
  - {kind: Database, plural: databases, required_adapters: [one, two]}
  - {kind: Queue, plural: queues, required_adapters: [one]})");
  Replica newer = StartAnother();
  const std::string queue =
      "/api/hyperfleet/v1/resources/" +
      newer.Post("/api/hyperfleet/v1/queues", R"({"kind":"Queue","name":"q","spec":{}})").At("/id");
  ASSERT_EQ(Send(a(), "DELETE", queue).status, 503);
  ASSERT_EQ(Report(a(), Create(newer, "early").At("/href"), "one"), 201);
  ASSERT_TRUE(Eventually(
      [&] { return a().Get("/api/v1/kinds").At("/differingKinds") == R"(["Database","Queue"])"; }));
  EXPECT_THAT(a().Get("/metrics").body, HasSubstr("halo_kinds_differing 2"));
  ASSERT_EQ(Send(a(), "DELETE", queue).status, 503);
  ASSERT_EQ(Send(a(), "PUT", "/api/v1/kinds/Other", R"({"kind":"Other","plural":"others"})").status,
            409);
  // The first report may have come before the old replica knew the new file.
  ASSERT_TRUE(Eventually([&] { return CountReconciled(a()) == "0"; }));
  ASSERT_EQ(Report(a(), Create(a(), "main").At("/href"), "one"), 201);
  ASSERT_EQ(CountReconciled(a()), "0");

  // The roll is given up, so the old rules hold again.
  newer.server->Kill();
  EXPECT_TRUE(Eventually([&] { return CountReconciled(a()) == "2"; }));
  EXPECT_EQ(Send(a(), "DELETE", queue).status, 202);
}

// These replicas never get to compare their files, as if one of them stopped too early.
class KindsHastyRollTest : public Plane {
 protected:
  void SetUp() override {
    Plane::SetUp();
    Must(support::Sql(store->owner_url(), R"(
        create function hide_file() returns trigger language plpgsql as
          $$ begin new.key = 'hidden/'::bytea || new.key; return new; end $$;
        create trigger hide_file before insert on halo_kv for each row
          when (new.key like 'file-kinds/%') execute function hide_file())"));
  }

  void Require(const std::string& adapters) {
    flags["config"] =
        Write("config.yaml", "entities: [{kind: Database, plural: databases, required_adapters: [" +
                                 adapters + "]}]");
  }
  // Returns once the replica has recomputed all conditions by its own file. Another replica may
  // already have recomputed them again, and then only the log tells.
  Replica StartAndSettle(const std::string& adapters, const std::string& reconciled) {
    Require(adapters);
    flags["log-level"] = "info";
    Replica replica = StartAnother();
    const support::Process& process = replica.server->process();
    EXPECT_TRUE(Eventually([&] {
      return CountReconciled(replica) == reconciled ||
             (process.Stdout() + process.Stderr()).find("conditions were recomputed") !=
                 std::string::npos;
    }));
    return replica;
  }
  static void Reconcile(const Replica& replica, const std::string& name) {
    ASSERT_EQ(Report(replica, Create(replica, name).At("/href"), "one"), 201);
  }
};
ON_STORES(KindsHastyRollTest, "Postgres");

TEST_P(KindsHastyRollTest, WhatTheOldReplicaReconciledWaitsForTheNewAdapter) {
  const Replica older = StartAndSettle("one", "0");
  Reconcile(older, "early");
  const Replica newer = StartAndSettle("one, two", "0");
  Reconcile(older, "late");
  // The older replica may also have recomputed the early one.
  ASSERT_NE(CountReconciled(newer), "0");
  older.server->Kill();
  EXPECT_TRUE(Eventually([&] { return CountReconciled(newer) == "0"; }));
}

TEST_P(KindsHastyRollTest, ItAlsoWaitsIfTheNewReplicaRestarts) {
  const Replica older = StartAndSettle("one", "0");
  Reconcile(older, "early");
  const Replica newer = StartAndSettle("one, two", "0");
  Reconcile(older, "late");
  newer.server->Kill();
  ASSERT_NE(CountReconciled(older), "0");
  older.server->Kill();
  EXPECT_EQ(CountReconciled(StartAndSettle("one, two", "0")), "0");
}

TEST_P(KindsHastyRollTest, AReplicaThatComesAndGoesLeavesNothingJudgedByItsFile) {
  const Replica staying = StartAndSettle("one, two", "0");
  Reconcile(staying, "main");
  const std::string deleted = Create(staying, "deleted").At("/href");
  ASSERT_EQ(Send(staying, "DELETE", deleted).status, 202);
  StartAndSettle("one", "1").server->Kill();
  EXPECT_TRUE(Eventually([&] { return CountReconciled(staying) == "0"; }));

  // A file without adapters removes nothing while another file is unknown.
  const std::string href = Create(staying, "other").At("/href");
  const std::string conditions = staying.Get(href).At("/status/conditions");
  const Replica without = StartAndSettle("", "0");
  ASSERT_TRUE(Eventually([&] { return without.Get(href).At("/status/conditions") != conditions; }));
  EXPECT_EQ(without.Get(deleted).status, 200);
  staying.server->Kill();
  EXPECT_TRUE(Eventually([&] { return without.Get(deleted).status == 404; }));
}

}  // namespace
}  // namespace plane::kind_cases
