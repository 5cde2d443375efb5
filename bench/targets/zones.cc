// Three servers stand 1 ms from their database, or from each other. Both sides of a row start once
// and keep what their rounds write. Each server gets 21 connections from a wrk of its own.

#include <deque>
#include <fstream>

#include "bench/floors/etcd.h"
#include "bench/floors/postgres.h"
#include "bench/peers/front.h"
#include "bench/peers/relational_tables.h"
#include "bench/support/replicas.h"
#include "bench/support/verify.h"
#include "bench/support/wrk.h"
#include "bench/targets/comparisons.h"
#include "engine/base/thread.h"

namespace bench {
namespace {

constexpr int kServers = 3;
constexpr int kClientsEach = 21;
constexpr int kDirect = 0;

// A FarDatabase lies behind the delay and, unless `pool_size` is kDirect, a pooler of its own.
class FarDatabase {
 public:
  FarDatabase(const std::string& url, int pool_size)
      : pooler_(pool_size == kDirect ? nullptr
                                     : OrDie(support::PgBouncer::Start(support::SharedCluster(),
                                                                       {.pool_size = pool_size}))),
        delayed_(pooler_ == nullptr ? url : pooler_->Through(url)) {}

  const std::string& url() const { return delayed_.url(); }

 private:
  const std::unique_ptr<support::PgBouncer> pooler_;
  const DelayedDatabase delayed_;
};

// Clients load the servers of one side, and count the writes that those acknowledge.
class Clients {
 public:
  void Add(const std::string& url) { urls_.push_back(url); }
  std::size_t acknowledged() const { return acknowledged_; }

  // Creates clusters, and lets every server show the last one, which the reads then ask for.
  void PrepareReads(const Effort& effort) {
    const int clusters = effort.is_smoke ? 3 : 100;
    path_ = CreateClusters(urls_[0], clusters) + "?freshness=latest";
    acknowledged_ += static_cast<std::size_t>(clusters);
    for (const std::string& url : urls_) {
      ENGINE_CHECK(OrDie(support::HttpClient(url).Get(path_)).status == 200);
    }
  }

  // These send the write `request`, or read if it is empty.
  double RateOfAll(const Effort& effort, const std::string& request = "") {
    double rate = 0;
    for (const WrkResult& result : Run(kServers, kClientsEach, effort.seconds(), request)) {
      rate += result.rate;
    }
    return rate;
  }
  double MedianOfOne(const std::string& request = "") { return Run(1, 1, 1, request)[0].p50_us; }

 private:
  std::vector<WrkResult> Run(std::size_t servers, int connections, int seconds,
                             const std::string& request) {
    std::vector<WrkResult> results(servers);
    std::deque<engine::Thread> threads;
    for (std::size_t i = 0; i < servers; ++i) {
      const WrkOptions options = {.url = urls_[i] + path_,
                                  .connections = connections,
                                  .seconds = seconds,
                                  .request = request,
                                  .numbers_after = 1'000'000 * runs_++};
      threads.emplace_back("wrk", [options, &result = results[i]] {
        result = RunWrk(options, *OrDie(support::PrivateDirectory::Make()));
      });
    }
    threads.clear();
    if (!request.empty()) {
      for (const WrkResult& result : results) {
        acknowledged_ += result.responses;
      }
      // Postgres would otherwise write its pages during the other side's turn.
      OrDie(support::Sql(support::SharedCluster().Url("postgres"), "checkpoint"));
    }
    return results;
  }

  std::vector<std::string> urls_;
  std::string path_;
  std::size_t runs_ = 0;
  std::size_t acknowledged_ = 0;
};

struct HaloReplicas {
  explicit HaloReplicas(int pool_size) : database(store->url(), pool_size) {
    std::ofstream(store->flags().back()) << database.url();  // The file of --database-url-file.
    for (int i = 0; i < kServers; ++i) {
      clients.Add(servers.emplace_back(StartReplica(*store, pool_size != kDirect))->url());
    }
  }
  ~HaloReplicas() {
    servers.clear();
    VerifyJournal(store->owner_url(), clients.acknowledged());
  }

  const std::unique_ptr<support::TestStore> store = OrDie(support::TestStore::OnPostgres());
  const FarDatabase database;
  std::vector<std::unique_ptr<support::HaloServer>> servers;
  Clients clients;
};

// Every client has a connection of its front and one of the pooler to itself, because these
// transactions last several round trips. The tables begin with a fleet, so that plans use indexes.
struct HyperFleetFronts {
  HyperFleetFronts() {
    MakeRelationalTables(url, 1000);
    const FrontOptions options = {
        .readers = kClientsEach, .writers = kClientsEach, .statements = Statements::kUnprepared};
    for (int i = 0; i < kServers; ++i) {
      clients.Add(fronts.emplace_back(database.url(), options).url());
    }
  }
  ~HyperFleetFronts() {
    const std::string clusters =
        OrDie(support::SqlValue(url, "select count(*) from resources where kind = 'Cluster'"));
    ENGINE_CHECK(std::stoul(clusters) >= clients.acknowledged());
  }

  const std::string url = OrDie(support::SharedCluster().CreateDatabase("relational"));
  const FarDatabase database{url, kServers* kClientsEach};
  std::deque<RelationalFront> fronts;
  Clients clients;
};

std::vector<Round> AgainstPooledReaders(const Effort& effort, Clients& baseline) {
  HaloReplicas halo(kDefaultPoolSize);
  halo.clients.PrepareReads(effort);
  baseline.PrepareReads(effort);
  return Interleave(
      effort, [&] { return halo.clients.RateOfAll(effort); },
      [&] { return baseline.RateOfAll(effort); });
}

std::vector<Round> AgainstPooledWriters(const Effort& effort, Clients& baseline,
                                        const std::string& request) {
  HaloReplicas halo(kDefaultPoolSize);
  return Interleave(
      effort, [&] { return halo.clients.RateOfAll(effort, PostRequest(Keys::kWith)); },
      [&] { return baseline.RateOfAll(effort, request); });
}

std::vector<Round> AgainstSelectOne(const Effort& effort, HaloReplicas& halo,
                                    const std::string& request) {
  return Interleave(
      effort, [&] { return halo.clients.MedianOfOne(request); },
      [&] { return MedianSelectOne(halo.database.url(), effort.length()); });
}

}  // namespace

std::vector<Round> CompareLoneGets(const Effort& effort) {
  HaloReplicas halo(kDefaultPoolSize);
  halo.clients.PrepareReads(effort);
  return AgainstSelectOne(effort, halo, "");
}

std::vector<Round> CompareLonePosts(const Effort& effort) {
  HaloReplicas halo(kDefaultPoolSize);
  return AgainstSelectOne(effort, halo, PostRequest(Keys::kWith));
}

std::vector<Round> CompareReadersWithDirect(const Effort& effort) {
  HaloReplicas direct(kDirect);
  return AgainstPooledReaders(effort, direct.clients);
}

std::vector<Round> CompareReadersWithHyperFleet(const Effort& effort) {
  HyperFleetFronts peer;
  return AgainstPooledReaders(effort, peer.clients);
}

std::vector<Round> CompareWritersWithDirect(const Effort& effort) {
  HaloReplicas direct(kDirect);
  return AgainstPooledWriters(effort, direct.clients, PostRequest(Keys::kWithout));
}

std::vector<Round> CompareWritersWithHyperFleet(const Effort& effort) {
  HyperFleetFronts peer;
  return AgainstPooledWriters(effort, peer.clients, PostRequest(Keys::kWithout));
}

std::vector<Round> CompareWritersWithEtcd(const Effort& effort) {
  const Etcd etcd(kServers);
  Clients clients;
  for (std::size_t member = 0; member < kServers; ++member) {
    clients.Add(etcd.url(member));
  }
  std::vector<Round> rounds = AgainstPooledWriters(effort, clients, Etcd::PutRequest(kNewCluster));
  ENGINE_CHECK(etcd.CountKeys() >= clients.acknowledged());
  return rounds;
}

}  // namespace bench
