#include <filesystem>
#include <fstream>

#include "api/identity/secrets.h"
#include "tests/control_plane/export/fixture.h"

namespace plane {
namespace {

// The thread sanitizer adds a thread of its own to the server.
#ifdef __SANITIZE_THREAD__
constexpr std::size_t kSanitizerThreads = 1;
#else
constexpr std::size_t kSanitizerThreads = 0;
#endif

class IdleServerTest : public ExportPlane {
 protected:
  std::vector<std::string> Threads() {
    std::vector<std::string> names;
    const std::string tasks = "/proc/" + std::to_string(a().server->process().pid()) + "/task";
    for (const auto& task : std::filesystem::directory_iterator(tasks)) {
      std::ifstream(task.path() / "comm") >> names.emplace_back();
    }
    return names;
  }
};
ON_STORES(IdleServerTest, "Postgres");

// The fixture already gives it a policy, a portal, a registry, a kill key and gateways.
TEST_P(IdleServerTest, AFullyConfiguredLeaderHasAtMost53Threads) {
  const Receiver receiver(tls);
  AddSink("siem", {{"url", receiver.url()}});
  flags["audit-signing-key-file"] = Write("signing.pem", PrivateKeyPem("signing"));
  flags["workload-key-file"] = Write("workload.pem", PrivateKeyPem("workload"));
  flags["scim-token-sha256-file"] = Write("scim", api::TokenHash("scim"));
  flags["controller"] = "";
  flags["clickhouse-url"] = receiver.url();
  Start();
  ASSERT_TRUE(Eventually([&] { return std::ranges::count(Threads(), "lease-timer") == 4; }));
  EXPECT_TRUE(Eventually([&] { return Threads().size() <= 53 + kSanitizerThreads; }))
      << testing::PrintToString(Threads());
}

}  // namespace
}  // namespace plane
