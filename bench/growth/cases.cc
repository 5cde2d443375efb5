#include "bench/growth/cases.h"

#include <deque>
#include <fstream>

#include <absl/strings/str_format.h>
#include <unistd.h>

#include "bench/devices/site.h"
#include "bench/support/figures.h"
#include "bench/support/fleet.h"
#include "bench/support/loop.h"
#include "bench/support/replicas.h"
#include "bench/support/stores.h"
#include "bench/support/verify.h"
#include "bench/support/writers.h"
#include "bench/support/wrk.h"
#include "tests/control_plane/kill/client.h"

namespace bench {
namespace {

using Servers = std::vector<std::unique_ptr<support::HaloServer>>;

constexpr int kSamples = 5;
constexpr int kWrites = 51;

double ResidentMegabytes(support::HaloServer& server) {
  double pages = 0;
  double resident = 0;
  std::ifstream(absl::StrFormat("/proc/%d/statm", server.process().pid())) >> pages >> resident;
  return resident * getpagesize() / 1e6;
}

double ResidentMegabytes(const Servers& servers) {
  double megabytes = 0;
  for (const auto& server : servers) {
    megabytes += ResidentMegabytes(*server);
  }
  return megabytes;
}

// Returns the path of the new resource.
std::string CreateChannel(support::HttpClient& client, int number) {
  const support::HttpResponse created = OrDie(
      client.Post(kChannelsPath,
                  absl::StrFormat(R"({"kind":"Channel","name":"channel-%d","spec":{}})", number)));
  ENGINE_CHECK(created.status == 201);
  const std::string from_href = created.body.substr(created.body.find(kChannelsPath));
  return from_href.substr(0, from_href.find('"'));
}

}  // namespace

Point GrowRecords(std::size_t records) {
  const auto store = OrDie(support::TestStore::OnPostgres());
  AppendFleet(Workbench(store->owner_url()).store().journal(), records / 2);
  OrDie(support::Sql(store->owner_url(), "vacuum analyze"));
  OrDie(support::Sql(store->owner_url(), "checkpoint"));
  std::vector<double> micros;
  std::vector<double> megabytes;
  for (int start = 0; start < kSamples; ++start) {
    const engine::Duration began = Now();
    const auto server = OrDie(support::HaloServer::Start(*store));
    micros.push_back(MicrosSince(began));
    megabytes.push_back(ResidentMegabytes(*server));
  }
  return {records, Median(micros), Median(megabytes)};
}

Point GrowDevices(std::size_t devices) {
  const Site site(0);
  const engine::Duration began = Now();
  site.InParallel(devices, [](support::HttpClient& client, std::size_t) { EnrollDevice(client); });
  const Point point{devices, MicrosSince(began), ResidentMegabytes(site.replicas)};
  VerifyJournal(site.store->owner_url(), devices);
  return point;
}

Point GrowReaders(std::size_t readers) {
  const auto store = OrDie(support::TestStore::OnPostgres());
  const auto server = OrDie(support::HaloServer::Start(*store));
  support::HttpClient client(server->url());
  const WrkOptions load{.url = server->url() + CreateChannel(client, 0),
                        .connections = static_cast<int>(readers)};
  std::vector<double> micros(kSamples);
  const engine::Duration began = Now();
  std::ranges::generate(micros, [&] { return RunWrk(load, store->directory()).p50_us; });
  const double catch_ups = ServerMetric(*server, "halo_flights_total", {{"lane", "main"}});
  return {readers, Median(micros), ResidentMegabytes(*server),
          catch_ups * 1e6 / MicrosSince(began)};
}

Point GrowWatchers(std::size_t watchers) {
  const auto store = OrDie(support::TestStore::OnPostgres());
  const support::PrivateDirectory& files = store->directory();
  const plane::Replica replica{OrDie(support::HaloServer::Start(
      *store, {"--gateway-token-file", OrDie(files.Write("token", plane::kGatewayToken)),
               "--killswitch-key-file", OrDie(files.Write("key", plane::PrivateKeyPem("kill")))}))};
  std::deque<plane::KillWatch> gateways;
  while (gateways.size() < watchers) {
    ENGINE_CHECK(!gateways.emplace_back(replica).Next().empty());
  }
  support::HttpClient client(replica.server->url());
  std::vector<double> micros;
  for (int kills = 1; kills <= kWrites; ++kills) {
    PauseBetweenWrites();
    const engine::Duration began = Now();
    OrDie(client.Post(absl::StrFormat("/api/v1/experiments/e%d/kill", kills), plane::kReason,
                      support::HaloServer::Admin()));
    std::string envelope;
    for (plane::KillWatch& gateway : gateways) {
      envelope = gateway.Next();
    }
    micros.push_back(MicrosSince(began));
    ENGINE_CHECK(plane::Verified(envelope).Count("/experiments") == kills);
  }
  VerifyJournal(store->owner_url(), kWrites);
  return {watchers, Median(micros), ResidentMegabytes(*replica.server)};
}

Point GrowReplicas(std::size_t replicas) {
  const auto cluster =
      OrDie(support::PostgresCluster::Start({.settings = {{"max_connections", "300"}}}));
  const auto store = OrDie(support::TestStore::OnCluster(
      *cluster, [&](const std::string& database) { return cluster->Url(database); }));
  Servers servers;
  std::deque<support::HttpClient> clients;
  while (servers.size() < replicas) {
    clients.emplace_back(servers.emplace_back(StartReplica(*store, /*pooled=*/false))->url());
  }
  std::vector<double> micros;
  for (int write = 0; write < kWrites; ++write) {
    PauseBetweenWrites();
    const engine::Duration began = Now();
    const std::string path = CreateChannel(clients.front(), write);
    for (support::HttpClient& client : clients) {
      ENGINE_CHECK(OrDie(client.Get(path)).status == 200);
    }
    micros.push_back(MicrosSince(began));
  }
  VerifyJournal(store->owner_url(), kWrites);
  return {replicas, Median(micros), ResidentMegabytes(servers)};
}

}  // namespace bench
