// These tests run replicas whose configuration files have different kinds.

#include "api/control/kinds/peers.h"
#include "tests/control_plane/kinds/fixture.h"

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

}  // namespace
}  // namespace plane::kind_cases
