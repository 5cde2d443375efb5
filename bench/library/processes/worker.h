// A worker is one process of a run. This header has what the workers of Halo and of message-db
// share: their arguments, their loops and their output. It needs only the library's public headers.
//
//   WORKER write URL LOAD RUN PROCESS PROCESSES THREADS WRITES_PER_SECOND SCHEDULE_FILE SUBSCRIBES
//   WORKER count URL LOAD RUN
//
// `write` prints `ready`, waits for the schedule, and writes. It then prints lines of the forms
// `write END LATENCY`, `delivery LATENCY` and `key KEY WRITES`. Times are microseconds, and END
// counts from the schedule's begin. The last form has all writes that were acknowledged. `count`
// prints the same form for the writes that the database has.

#pragma once

#include <chrono>
#include <cstdint>
#include <fstream>
#include <functional>
#include <future>
#include <iostream>
#include <map>
#include <random>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "engine/base/clock.h"

namespace bench {

// Each writer makes this many writes before it is ready, because a new session of Postgres fills
// its caches, and plans each statement anew five times.
inline constexpr int kFirstWrites = 8;
// In the load `any`, each write is for one of so many accounts.
inline constexpr int kAnyAccounts = 10'000;

using WritesByKey = std::map<std::string, std::int64_t>;

// Makes one write, waits for its commit, and returns the key that it counts for.
using Writer = std::function<std::string()>;

struct Assignment {
  std::string url;
  std::string load;
  int run = 0;  // The runs on one database have different keys.
  int process = 0;
  int processes = 0;
  int threads = 0;
  int writes_per_second = 0;  // It is the sum of all processes. Zero means a closed loop.
  std::string schedule_file = {};
  bool subscribes = false;  // The process also has a subscriber and a job, if it is one of Halo.

  std::string key_prefix() const { return "run" + std::to_string(run) + "."; }
  // The writers of all processes have different numbers.
  int writer(int thread) const { return thread * processes + process; }
};

// These are times since boot, which all processes of a machine share.
struct Schedule {
  engine::Duration warm_up;
  engine::Duration begin;
  engine::Duration end;
};

struct TimedWrite {
  engine::Duration end;
  engine::Duration latency;
};

struct WriterTally {
  WritesByKey acknowledged;
  std::vector<TimedWrite> measured;
};

inline std::int64_t WholeMicros(engine::Duration time) {
  return time / std::chrono::microseconds(1);
}

inline void SleepUntil(engine::Duration time) {
  std::this_thread::sleep_for(time - engine::SystemClock().SinceBoot());
}

inline Schedule AwaitSchedule(const std::string& file) {
  std::int64_t warm_up = 0;
  std::int64_t begin = 0;
  std::int64_t end = 0;
  while (!(std::ifstream(file) >> warm_up >> begin >> end)) {
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
  return {engine::Duration(warm_up), engine::Duration(begin), engine::Duration(end)};
}

// Measures the writes that are acknowledged between the schedule's begin and end.
inline void RunClosedLoop(const Schedule& schedule, const Writer& write, WriterTally& tally) {
  SleepUntil(schedule.warm_up);
  for (engine::Duration now = schedule.warm_up; now < schedule.end;) {
    ++tally.acknowledged[write()];
    const engine::Duration began = std::exchange(now, engine::SystemClock().SinceBoot());
    if (now >= schedule.begin && now < schedule.end) {
      tally.measured.push_back({now, now - began});
    }
  }
}

// All writers draw the same Poisson arrivals, and take them in turn. A latency runs from the
// arrival, so it includes the time for which a write has waited behind its writer's earlier ones.
inline void RunOpenLoop(const Assignment& assignment, int thread, const Schedule& schedule,
                        const Writer& write, WriterTally& tally) {
  std::mt19937 random(assignment.run);
  std::exponential_distribution<double> gap_ns(assignment.writes_per_second / 1e9);
  engine::Duration due = schedule.warm_up;
  for (int arrival = 0; due < schedule.end; ++arrival) {
    if (arrival % (assignment.processes * assignment.threads) == assignment.writer(thread)) {
      SleepUntil(due);
      ++tally.acknowledged[write()];
      if (due >= schedule.begin) {
        const engine::Duration now = engine::SystemClock().SinceBoot();
        tally.measured.push_back({now, now - due});
      }
    }
    due += engine::Duration(static_cast<std::int64_t>(gap_ns(random)));
  }
}

inline void PrintWrites(const WritesByKey& writes) {
  for (const auto& [key, count] : writes) {
    std::cout << "key " << key << " " << count << "\n";
  }
}

// Calls `work` with each thread's number, on a thread of its own, and waits for all.
inline void RunThreads(int count, const std::function<void(int thread)>& work) {
  std::vector<std::future<void>> threads(count);
  for (int thread = 0; thread < count; ++thread) {
    threads[thread] = std::async(std::launch::async, work, thread);
  }
  for (std::future<void>& thread : threads) {
    thread.get();
  }
}

inline Schedule RunWriters(const Assignment& assignment, const std::vector<Writer>& writers) {
  std::vector<WriterTally> tallies(writers.size());
  RunThreads(assignment.threads, [&](int thread) {
    for (int i = 0; i < kFirstWrites; ++i) {
      ++tallies[thread].acknowledged[writers[thread]()];
    }
  });
  std::cout << "ready\n" << std::flush;
  const Schedule schedule = AwaitSchedule(assignment.schedule_file);
  RunThreads(assignment.threads, [&](int thread) {
    if (assignment.writes_per_second == 0) {
      RunClosedLoop(schedule, writers[thread], tallies[thread]);
    } else {
      RunOpenLoop(assignment, thread, schedule, writers[thread], tallies[thread]);
    }
  });
  // Closing the connections at once would delay the last writes of the other processes.
  SleepUntil(schedule.end + std::chrono::milliseconds(50));
  for (const WriterTally& tally : tallies) {
    for (const auto& [end, latency] : tally.measured) {
      std::cout << "write " << WholeMicros(end - schedule.begin) << " " << WholeMicros(latency)
                << "\n";
    }
    PrintWrites(tally.acknowledged);
  }
  return schedule;
}

// Returns the exit code. A Database is made from the Assignment. It has `Writer NewWriter(int
// number)`, `WritesByKey CountStored()` and `void PrintDeliveries(const Schedule&)`, which end the
// program on an error.
template <class Database>
int RunWorker(const std::vector<std::string>& arguments) {
  const bool is_writing = arguments.size() == 10 && arguments[0] == "write";
  if (!is_writing && (arguments.size() != 4 || arguments[0] != "count")) {
    std::cerr << "This program is started by ./dev bench library.\n";
    return 2;
  }
  Assignment assignment = {arguments[1], arguments[2], std::stoi(arguments[3])};
  if (!is_writing) {
    PrintWrites(Database(assignment).CountStored());
    return 0;
  }
  assignment.process = std::stoi(arguments[4]);
  assignment.processes = std::stoi(arguments[5]);
  assignment.threads = std::stoi(arguments[6]);
  assignment.writes_per_second = std::stoi(arguments[7]);
  assignment.schedule_file = arguments[8];
  assignment.subscribes = arguments[9] == "yes";
  Database database(assignment);
  std::vector<Writer> writers(assignment.threads);
  for (int thread = 0; thread < assignment.threads; ++thread) {
    writers[thread] = database.NewWriter(assignment.writer(thread));
  }
  database.PrintDeliveries(RunWriters(assignment, writers));
  return 0;
}

}  // namespace bench
