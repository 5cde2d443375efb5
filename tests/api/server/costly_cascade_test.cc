// A scheduled deletion whose conditions cost too much is held back, and the others go on.

#include <gmock/gmock.h>

#include "api/server/server.h"
#include "tests/api/replica/hooked_engine.h"
#include "tests/support/poll.h"

namespace api {
namespace {

projections::Registry ZonesWithCostlyHosts() {
  projections::EntityDescriptor zone;
  zone.kind = "Zone";
  zone.plural = "zones";
  zone.deletion_delay = std::chrono::seconds(1);
  projections::EntityDescriptor host;
  host.kind = "Host";
  host.plural = "hosts";
  host.parent_kind = "Zone";
  host.on_parent_delete = projections::OnParentDelete::kCascade;
  host.required_adapters = {"power"};
  host.conditions = {{"Costly", "true", "[1, 2, 3].all(a, [1, 2, 3].all(b, a + b > 0))", "", ""}};
  return projections::Registry::Create({zone, host}).value();
}

TEST(CostlyCascadeTest, IsHeldBackWithAReasonWhileLaterDeletionsGoOn) {
  const auto engine = engine::memory::Open(schemas::Streams());
  ServerOptions options;
  options.registry = ZonesWithCostlyHosts();
  options.of<ResourcesCapability>().max_cascade_steps = 50;
  ASSERT_OK_AND_ASSIGN(const auto server, Server::Start(*engine, std::move(options)));
  const auto call = [&](const char* method, const std::string& path, const std::string& body = "") {
    dispatch_test::Slot slot;
    server->router().Dispatch(dispatch_test::MakeRequest(method, path, {}, body),
                              slot.MakeResponder());
    return slot.Wait();
  };
  const auto create = [&](const std::string& path, const std::string& kind,
                          const std::string& name) {
    const Response made =
        call("POST", path, R"({"spec":{},"kind":")" + kind + R"(","name":")" + name + "\"}");
    return std::string(ParseJson(made.body).value.value_or(nullptr).at("href").as_string());
  };
  const std::string large = create("/api/hyperfleet/v1/zones", "Zone", "large");
  const std::string small = create("/api/hyperfleet/v1/zones", "Zone", "small");
  for (int i = 0; i < 10; ++i) {
    create(large + "/hosts", "Host", "host-" + std::to_string(i));
  }
  ASSERT_EQ(call("DELETE", large).status, 202);
  ASSERT_EQ(call("DELETE", small).status, 202);
  EXPECT_TRUE(support::WaitFor([&] { return call("GET", small).status == 404; }, support::Soon()));
  EXPECT_THAT(call("GET", large).body,
              testing::HasSubstr(R"("delete_refusal":"the conditions of the resources below it)"));
}

}  // namespace
}  // namespace api
