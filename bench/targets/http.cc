// A server process on Postgres, loaded by one thread of wrk with 64 connections.

#include <absl/strings/str_format.h>

#include "bench/floors/etcd.h"
#include "bench/floors/nginx.h"
#include "bench/support/verify.h"
#include "bench/support/wrk.h"
#include "bench/targets/comparisons.h"
#include "tests/e2e/fleet.h"

namespace bench {
namespace {

constexpr int kConnections = 64;

double PostToHalo(const Effort& effort) {
  const auto store = OrDie(support::TestStore::OnPostgres());
  const auto server = OrDie(support::HaloServer::Start(*store));
  const WrkResult result = RunWrk({.url = server->url(),
                                   .connections = kConnections,
                                   .seconds = effort.seconds(),
                                   .request = PostRequest(Keys::kWithout)},
                                  store->directory());
  server->Kill();
  VerifyJournal(store->owner_url(), result.responses);
  // Postgres would otherwise write these pages during etcd's turn.
  OrDie(support::Sql(store->owner_url(), "checkpoint"));
  return result.rate;
}

double PutToEtcd(const Effort& effort) {
  const Etcd etcd;
  const WrkResult result = RunWrk({.url = etcd.url(),
                                   .connections = kConnections,
                                   .seconds = effort.seconds(),
                                   .request = Etcd::PutRequest(kNewCluster)},
                                  *OrDie(support::PrivateDirectory::Make()));
  ENGINE_CHECK(etcd.CountKeys() >= result.responses);
  return result.rate;
}

}  // namespace

// A key looks like a random UUID, and ends with the request's number.
std::string PostRequest(Keys keys) {
  constexpr char kKey[] =
      ", ['Idempotency-Key'] = string.format('%08x-0000-4000-8000-%012x', math.random(2^30), n)";
  return absl::StrFormat(
      "wrk.format('POST', '%s', {['Content-Type'] = 'application/json'%s}, string.format('%s', n))",
      e2e::kClusters, keys == Keys::kWith ? kKey : "", kNewCluster);
}

std::string CreateClusters(const std::string& url, int count) {
  support::HttpClient client(url);
  std::string id;
  for (int i = 0; i < count; ++i) {
    const support::HttpResponse created = OrDie(
        client.Post(e2e::kClusters, e2e::ClusterBody(absl::StrFormat("cluster-%d", i), i % 9)));
    ENGINE_CHECK(created.status == 201);
    id = e2e::Text(created.body, "id");
  }
  return absl::StrFormat("%s/%s", e2e::kClusters, id);
}

std::vector<Round> ComparePosts(const Effort& effort) {
  return Interleave(effort, [&] { return PostToHalo(effort); }, [&] { return PutToEtcd(effort); });
}

std::vector<Round> CompareGets(const Effort& effort, const std::string& freshness) {
  const auto store = OrDie(support::TestStore::OnPostgres());
  const auto server = OrDie(support::HaloServer::Start(*store));
  const int clusters = effort.is_smoke ? 10 : 1000;
  const std::string path = CreateClusters(server->url(), clusters) + "?freshness=" + freshness;
  const Nginx nginx(OrDie(support::HttpClient(server->url()).Get(path)));
  const auto load = [&](const std::string& url) {
    return RunWrk({.url = url + path, .connections = kConnections, .seconds = effort.seconds()},
                  store->directory())
        .rate;
  };
  std::vector<Round> rounds =
      Interleave(effort, [&] { return load(server->url()); }, [&] { return load(nginx.url()); });
  VerifyJournal(store->owner_url(), clusters);
  return rounds;
}

}  // namespace bench
