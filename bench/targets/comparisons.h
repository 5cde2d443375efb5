// The comparisons of `./dev bench`. Each prepares both sides, measures them in turn, and verifies
// the journal. All block, and end the program on an error.

#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "bench/load/bodies.h"
#include "bench/support/route.h"
#include "bench/targets/table.h"
#include "engine/base/clock.h"

namespace bench {

struct Effort {
  int rounds = 7;
  bool is_smoke = false;  // Small and short: it shows that everything runs, and measures nothing.
  // These are paths of programs, or empty.
  std::string other_build;
  std::string kube_apiserver;

  // How long one side runs in one round.
  int seconds() const { return is_smoke ? 1 : 2; }
  engine::Duration length() const { return std::chrono::milliseconds(is_smoke ? 100 : 1000); }
};

using Side = std::function<double()>;
// The order of the sides is reversed after each round. An empty side is left out.
std::vector<Round> Interleave(const Effort& effort, const Side& halo, const Side& baseline,
                              const Side& other_build = {});

// fleet.cc. Each also measures the other build, if there is one. The last has no baseline.
// With kAllToOne, all clients use the first replica, as behind the balancer of
// docs/operate/postgres.md.
enum class Crowd { kAll, kAllToOne, kOneClient };
std::vector<Round> CompareFleetWithEtcd(const Effort& effort, FleetWork work, Crowd crowd);
std::vector<Round> CompareFleetWithKubernetes(const Effort& effort, FleetWork work);
std::vector<Round> CompareFleetWithOtherBuild(const Effort& effort, FleetWork work, Crowd crowd);

// Returns the SQL statements a second of a replica that nobody calls.
double CountIdleStatements(const Effort& effort);

// http.cc
inline constexpr char kNewCluster[] =
    R"({"kind":"Cluster","name":"cluster-%d","spec":{"replicas":3}})";
enum class Keys { kWithout, kWith };
// Returns Lua for WrkOptions::request that posts kNewCluster under a new name each time.
std::string PostRequest(Keys keys);
// Creates clusters of about 1.3 kB, and returns the path of the last one.
std::string CreateClusters(const std::string& url, int count);
std::vector<Round> ComparePosts(const Effort& effort);
std::vector<Round> CompareGets(const Effort& effort, const std::string& freshness);

// writers.cc. With several processes, each runs this program with kWriterFlag.
std::vector<Round> CompareWriters(const Effort& effort, int writers, int processes);
inline constexpr char kWriterFlag[] = "--writer";
int WriterMain(const std::vector<std::string>& arguments);

// catch_up.cc. The first comparison fills the history, and its destruction verifies it.
class LazyHistory;
using SharedHistory = std::shared_ptr<LazyHistory>;
SharedHistory NewSharedHistory();
// On a busy server another transaction commits before every query.
enum class Server { kQuiet, kBusy };
std::vector<Round> CompareEmptyCatchUps(const Effort& effort, const SharedHistory& shared,
                                        Server server);
std::vector<Round> CompareLongCatchUps(const Effort& effort, const SharedHistory& shared);
std::vector<Round> CompareShortCatchUps(const Effort& effort, const SharedHistory& shared,
                                        Route route, std::size_t backlog);

// zones.cc. Halo's side is three replicas, 1 ms from PgBouncer, and its writers send keys.
std::vector<Round> CompareLoneGets(const Effort& effort);
std::vector<Round> CompareLonePosts(const Effort& effort);
std::vector<Round> CompareReadersWithDirect(const Effort& effort);
std::vector<Round> CompareReadersWithHyperFleet(const Effort& effort);
std::vector<Round> CompareWritersWithDirect(const Effort& effort);
std::vector<Round> CompareWritersWithHyperFleet(const Effort& effort);
std::vector<Round> CompareWritersWithEtcd(const Effort& effort);

}  // namespace bench
