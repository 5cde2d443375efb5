// A Service is several processes of one worker (worker.h) that share a database 1 ms away.

#pragma once

#include <string>

#include "bench/support/route.h"
#include "engine/base/clock.h"

namespace bench {

struct Shape {
  int processes = 1;
  int threads = 1;  // Each process has this many writers.

  bool operator==(const Shape&) const = default;
};

// Its calls block, and end the program on an error.
class Service {
 public:
  // REQUIRES: a PostgresCluster made the URL, and no other service uses that database.
  Service(std::string worker, const std::string& url, std::string load, Shape shape);

  // Each of these starts the processes, warms them up, measures for `length`, and checks that the
  // database has exactly the acknowledged writes. The first returns the writes a second of a closed
  // loop. The second returns the 99th percentile of an open loop's latencies, in microseconds.
  double MeasureRate(engine::Duration length);
  double MeasureP99(engine::Duration length, int writes_per_second);

 private:
  struct Report;

  static void AddOutput(const std::string& output, Report& report);
  Report RunAndVerify(engine::Duration length, int writes_per_second);
  Report CountStored() const;

  const std::string worker_;
  const std::string direct_url_;
  const DelayedDatabase delayed_;
  const std::string load_;
  const Shape shape_;
  int run_ = 0;
};

}  // namespace bench
