// The measurements of the catch-up benchmark. Each alternates Halo with its floor: one tail query
// for the same rows over the same route, however many readers there are. All block.

#pragma once

#include "bench/catch_up/history.h"

namespace bench {

struct Timings {
  std::vector<double> halo_us;
  std::vector<double> floor_us;  // One per round.
  // Only MeasureReads counts these. Statements include BEGIN, settings and COMMIT.
  double queries = 0;
  double statements = 0;
};

// In each round `readers` ask at once for `latest` on a replica that is `backlog` records behind.
// The replica is the server's follower and coalescer in this process, without HTTP. A snapshot
// rewinds it between rounds, so the history keeps its size and no timer catches up first.
Timings MeasureReads(History& history, Route route, std::size_t backlog, std::size_t readers,
                     engine::Duration length);

// One server process creates a resource. The time runs from its HTTP response until another one,
// each in turn, has answered a GET of the resource or, with `watch`, delivered its event.
Timings MeasureCommits(History& history, Route route, std::size_t replicas, bool watch,
                       engine::Duration length);

}  // namespace bench
