// The comparisons of `./dev bench`. Each prepares both sides, measures them in turn, and verifies
// the journal. All block, and end the program on an error.

#pragma once

#include <functional>
#include <string>
#include <vector>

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

}  // namespace bench
