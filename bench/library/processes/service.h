// A Service is several processes of one worker (worker.h) that share a distant database.

#pragma once

#include <string>

#include "bench/support/route.h"
#include "bench/support/stalls.h"
#include "engine/base/clock.h"

namespace bench {

struct Shape {
  int processes = 1;
  int threads = 1;  // Each process has this many writers.

  bool operator==(const Shape&) const = default;
};

struct ServiceSetup {
  std::string load;
  Shape shape;
  int delay_ms = 1;  // A round trip to Postgres takes so much longer.
  Stall stall = Stall::kNone;
  bool subscribes = false;
  int writes_per_second = 0;  // It is offered to all processes together. Zero means a closed loop.

  bool operator==(const ServiceSetup&) const = default;
};

// Service::Run returns these figures of one run. Its times are microseconds.
struct ServiceFigures {
  double rate = 0;
  double rate_after_stall = 0;
  double p50_us = 0;
  double p99_us = 0;
  double delivery_us = 0;  // It is the median time from a record's date to a subscriber.
  // These two are processor times for one write.
  double postgres_us = 0;
  double writers_us = 0;
};

// Its calls block, and end the program on an error.
class Service {
 public:
  // REQUIRES: `url` is a database of the cluster that no other service uses.
  Service(std::string worker, const StallingCluster& cluster, const std::string& url,
          ServiceSetup setup);

  // Starts the processes, warms them up, and measures for `length`. With a stall, it measures for
  // as long again after the time for the recovery. It then checks that the database has exactly the
  // acknowledged writes.
  ServiceFigures Run(engine::Duration length);

 private:
  struct Report;

  static void AddOutput(const std::string& output, Report& report);
  Report CountStored() const;

  const std::string worker_;
  const StallingCluster& cluster_;
  const std::string direct_url_;
  const DelayedDatabase delayed_;
  const ServiceSetup setup_;
  int run_ = 0;
};

}  // namespace bench
