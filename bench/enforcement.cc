// Compares one evaluation and one check with a GET of a resource at `latest`.
//
// One server on Postgres has the policy of the control plane's tests. wrk keeps 64 connections busy
// for a second with each kind of request in turn, and with GETs between them, in 15 rounds (1 with
// BENCH_SMOKE=1). A ratio compares a run with the mean of the GETs before and after it, and each
// row has the median and the range. The requests are about 1,000 users in turn.

#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <span>
#include <utility>

#include <absl/strings/str_format.h>

#include "api/control/tokens/credential.h"
#include "bench/support/figures.h"
#include "bench/support/or_die.h"
#include "bench/support/wrk.h"
#include "tests/control_plane/plane.h"
#include "tests/support/paths.h"

namespace bench {
namespace {

struct RequestKind {
  std::string name;
  std::string lua;  // An expression for the request about user number `i`.
  std::vector<double> rates = {};
  std::vector<double> ratios = {};
};

std::string AgentCredential() {
  api::Credential credential{.subject = plane::kAlice, .actors = {{"planner", "codex", "s"}}};
  credential.auth_time = engine::SystemClock().Now().micros / 1'000'000;
  credential.Begin(credential.auth_time, api::kDefaultCredentialSeconds);
  const auto key = OrDie(api::Ed25519Key::FromPrivatePem(plane::PrivateKeyPem("workload")));
  return OrDie(api::CredentialKey(key).Sign(credential));
}

std::vector<RequestKind> RequestKinds(const plane::Replica& replica) {
  const std::string href =
      replica.Post(support::kClusters, R"({"kind":"Cluster","name":"one","spec":{"a":1}})")
          .At("/href");
  const std::string service =
      replica.Post("/api/v1/service-tokens", R"({"name":"app","role":"viewer"})").At("/token");
  const auto evaluate = [](const char* key, const std::string& token) {
    return absl::StrFormat(R"(wrk.format('POST', '/ofrep/v1/evaluate/flags/%s',
        {Authorization = 'Bearer %s'}, '{"context":{"targetingKey":"user' .. i .. '"}}'))",
                           key, token);
  };
  const auto check = [](const std::string& header) {
    return absl::StrFormat(
        "wrk.format('GET', '/api/v1/gateway/check', {['X-Halo-Gateway-Token'] = '%s', %s})",
        plane::kGatewayToken, header);
  };
  return {
      {"GET of a cluster", "wrk.format('GET', '" + href + "')"},
      {"toggle, gateway's token", evaluate("github-mcp", plane::kGatewayToken)},
      {"toggle, service token", evaluate("github-mcp", service)},
      {"experiment, service token", evaluate("opus-canary", service)},
      {"check, proxy's login", check("['X-Halo-Subject'] = 'user' .. i")},
      {"check, agent's credential", check("Authorization = 'Bearer " + AgentCredential() + "'")}};
}

void CompareWithGet() {
  const auto store = OrDie(support::TestStore::OnPostgres());
  const support::PrivateDirectory& files = store->directory();
  const std::string policy = files.path() + "/policy";
  std::filesystem::create_directory(policy);
  for (const std::string name : {"/halos.yaml", "/policy.yaml"}) {
    std::filesystem::copy(HALO_SOURCE_ROOT "/tests/control_plane" + name, policy + name);
  }
  const plane::Replica replica{OrDie(support::HaloServer::Start(
      *store,
      {"--policy-dir", policy, "--log-level", "warn", "--gateway-trust-subject",
       "--gateway-token-file", OrDie(files.Write("token", plane::kGatewayToken)),
       "--workload-key-file", OrDie(files.Write("key", plane::PrivateKeyPem("workload")))}))};
  std::vector<RequestKind> kinds = RequestKinds(replica);
  const auto run = [&](RequestKind& kind) {
    // The load shares the processors, so it makes each request only once.
    const std::string request = absl::StrFormat(
        "(function(i) made = made or {} made[i] = made[i] or %s return made[i] end)(n %% 1000)",
        kind.lua);
    return kind.rates.emplace_back(
        RunWrk({.url = replica.server->url(), .connections = 64, .request = request}, files).rate);
  };
  double before = run(kinds.front());
  kinds.front().ratios = {1};
  for (int round = std::getenv("BENCH_SMOKE") != nullptr ? 1 : 15; round > 0; --round) {
    for (RequestKind& kind : std::span(kinds).subspan(1)) {
      const double rate = run(kind);
      const double after = run(kinds.front());
      kind.ratios.push_back(2 * rate / (std::exchange(before, after) + after));
    }
  }
  for (const RequestKind& kind : kinds) {
    absl::PrintF("%-28s %8s a second  %.2f (%.2f to %.2f)\n", kind.name,
                 Rounded(Median(kind.rates)), Median(kind.ratios), std::ranges::min(kind.ratios),
                 std::ranges::max(kind.ratios));
  }
}

}  // namespace
}  // namespace bench

int main() {
  bench::CompareWithGet();
}
