// The comparisons of `./dev bench`. Each prepares both sides, measures them in turn, and verifies
// the journal. All block, and end the program on an error.

#pragma once

#include <functional>
#include <string>
#include <vector>

#include "bench/support/route.h"
#include "bench/targets/table.h"
#include "engine/base/clock.h"

namespace bench {

struct Effort {
  int rounds = 7;
  bool is_smoke = false;  // Small and short: it shows that everything runs, and measures nothing.

  // How long one side runs in one round.
  int seconds() const { return is_smoke ? 1 : 2; }
  engine::Duration length() const { return std::chrono::milliseconds(is_smoke ? 100 : 1000); }
};

using Side = std::function<double()>;
// The sides take turns at going first.
std::vector<Round> Interleave(const Effort& effort, const Side& halo, const Side& baseline);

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

// catch_up.cc. On a busy server another transaction commits before every query.
enum class Server { kQuiet, kBusy };
std::vector<Round> CompareEmptyCatchUps(const Effort& effort, Server server);
std::vector<Round> CompareLongCatchUps(const Effort& effort);
// The copies of this comparison share one history. The first call fills it, and the last copy
// verifies it on destruction.
using ShortCatchUps = std::function<std::vector<Round>(const Effort&, Route, std::size_t backlog)>;
ShortCatchUps CompareShortCatchUps();

// zones.cc. Halo's side is three replicas, 1 ms from PgBouncer, and its writers send keys.
std::vector<Round> CompareLoneGets(const Effort& effort);
std::vector<Round> CompareLonePosts(const Effort& effort);
std::vector<Round> CompareReadersWithDirect(const Effort& effort);
std::vector<Round> CompareReadersWithHyperFleet(const Effort& effort);
std::vector<Round> CompareWritersWithDirect(const Effort& effort);
std::vector<Round> CompareWritersWithHyperFleet(const Effort& effort);
std::vector<Round> CompareWritersWithEtcd(const Effort& effort);

}  // namespace bench
