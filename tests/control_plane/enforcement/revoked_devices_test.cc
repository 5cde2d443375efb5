// A revocation holds on every replica as soon as it is acknowledged, also under load.

#include <array>
#include <atomic>
#include <future>

#include "tests/control_plane/devices/calls.h"

namespace plane {
namespace {

class RevokedDevicesTest : public Plane {};
ON_STORES(RevokedDevicesTest, "Postgres");

// Enrolls, uses and revokes a device. Returns how many of the other replicas then refuse it.
int RefusalsAfterRevocation(std::array<support::HttpClient, 3>& replicas, int round) {
  const auto replica = [&](int offset) -> auto& { return replicas.at((round + offset) % 3); };
  const HttpHeaders admin = support::HaloServer::Admin();
  const std::string launch = Must(replica(1).Post("/api/v1/launch/laptop", "", admin)).body;
  const Device device = DeviceIn({Must(replica(2).Post("/api/v1/enroll", launch)), {}});
  const auto use = [&](int offset) {
    return Must(replica(offset).Get("/api/v1/fleet/ring",
                                    From(AddressNumber(round), Bearer(device.token))))
        .status;
  };
  EXPECT_EQ(use(1), 200);
  EXPECT_EQ(Must(replica(0).Post("/api/v1/devices/" + device.id + "/revoke", "", admin)).status,
            204);
  return (use(1) == 401 ? 1 : 0) + (use(2) == 401 ? 1 : 0);
}

TEST_P(RevokedDevicesTest, NoReplicaAcceptsAnyOf10000RevokedDevices) {
  constexpr int kRounds = 10'000;
  StartTwo();
  const Replica c = StartAnother();
  std::atomic<int> next = 0;
  std::atomic<int> refusals = 0;
  std::vector<std::future<void>> clients(96);
  for (std::future<void>& client : clients) {
    client = std::async(std::launch::async, [&] {
      using support::HttpClient;
      std::array<HttpClient, 3> replicas = {HttpClient(a().server->url()),
                                            HttpClient(b().server->url()),
                                            HttpClient(c.server->url())};
      for (int round = next++; round < kRounds; round = next++) {
        refusals += RefusalsAfterRevocation(replicas, round);
      }
    });
  }
  for (std::future<void>& client : clients) {
    client.get();
  }
  EXPECT_EQ(refusals, 2 * kRounds);
}

}  // namespace
}  // namespace plane
