#include "bench/devices/site.h"

#include <algorithm>

#include <absl/strings/str_format.h>

#include "bench/support/loop.h"
#include "bench/support/or_die.h"
#include "engine/base/check.h"
#include "tests/support/reserved_address.h"

namespace bench {

std::string SitePolicy() {
  return HALO_SOURCE_ROOT "/tools/demo/policy";
}

EnrolledDevice EnrollDevice(support::HttpClient& client) {
  const std::string launch =
      CallOrDie(client, {"POST", "/api/v1/launch/laptop", "", support::HaloServer::Admin()});
  const std::string file = CallOrDie(client, {"POST", "/api/v1/enroll", launch});
  return {file.substr(file.find("device ") + 7, 36), file.substr(file.find("Token: ") + 7, 43)};
}

void RevokeDevice(support::HttpClient& client, const EnrolledDevice& device) {
  CallOrDie(client,
            {"POST", "/api/v1/devices/" + device.id + "/revoke", "", support::HaloServer::Admin()});
}

void AskForRing(support::HttpClient& client, const EnrolledDevice& device) {
  CallOrDie(client,
            {"GET", "/api/v1/fleet/ring", "", {{"Authorization", "Bearer " + device.token}}});
}

void SendHostReport(support::HttpClient& client, const EnrolledDevice& device) {
  const std::string report = absl::StrFormat(R"({"time":"2026-01-01T09:00:00Z",
      "hostname":"laptop-%.8s","ring":"stable","digest":"sha256:%064d","drift":[],
      "harnesses":{"claude-code":{"want":"2.1.0","installed":"2.1.0"},
                   "codex":{"want":"0.40.0","installed":"0.40.0"}}})",
                                             device.id, 0);
  CallOrDie(
      client,
      {"POST", "/api/v1/fleet/report", report, {{"Authorization", "Bearer " + device.token}}});
}

Site::Site(std::size_t device_count, const std::string& session_key, std::vector<std::string> flags)
    : store(OrDie(support::TestStore::OnPostgres())), devices(device_count) {
  const std::string key =
      OrDie(support::RunProcess(
                {{"sh", "-c", "openssl genpkey -algorithm ed25519 | openssl pkey -pubout"}},
                StepDeadline()))
          .out;
  static const support::ReservedAddress registry;  // Nothing listens here.
  const std::string sessions =
      session_key.empty() ? ""
                          : absl::StrFormat(R"("sessionKeyFile":"%s",)",
                                            OrDie(store->directory().Write("key", session_key)));
  const std::string portal = absl::StrFormat(
      R"({%s"baseURL":"https://halo.example.com",
      "registry":"%s/unused","pubKeyFile":"%s","halodSHA256":{"linux-amd64":"%064d"},
      "halodURL":"https://downloads.example.com/halod-{os}-{arch}"})",
      sessions, registry.text(), OrDie(store->directory().Write("release.pub", key)), 0);
  // A short retention gives compaction work within the run.
  flags.insert(flags.end(),
               {"--policy-dir=" + SitePolicy(), "--retention=reports=1m,sightings=1m",
                "--portal-config=" + OrDie(store->directory().Write("portal.json", portal))});
  for (int i = 0; i < 2; ++i) {
    replicas.push_back(OrDie(support::HaloServer::Start(*store, flags)));
  }
  InParallel(device_count,
             [this](auto& client, std::size_t i) { devices[i] = EnrollDevice(client); });
}

void Site::InParallel(std::size_t count,
                      const std::function<void(support::HttpClient&, std::size_t)>& step) const {
  std::vector<std::string> urls(replicas.size());
  std::ranges::transform(replicas, urls.begin(), &support::HaloServer::url);
  CallInParallel(urls, count, step);
}

}  // namespace bench
