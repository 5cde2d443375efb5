#include "api/common/workers.h"

#include <atomic>
#include <filesystem>
#include <fstream>
#include <latch>
#include <memory>
#include <stdexcept>

#include <gtest/gtest.h>
#include <sys/resource.h>

#include "engine/base/ticker.h"
#include "tests/support/logs.h"
#include "tests/support/poll.h"
#include "tests/support/row_builder.h"

namespace api {
namespace {

TEST(WorkersTest, RunsWhatItTakes) {
  std::latch done(20);
  Workers workers(3, 20);
  for (int i = 0; i < 20; ++i) {
    ASSERT_TRUE(workers.Run([&done] { done.count_down(); }));
  }
  done.wait();
}

TEST(WorkersTest, ThreadsStartWithTheWorkAndEndWithoutIt) {
  const auto running = [] {
    return std::ranges::count_if(std::filesystem::directory_iterator("/proc/self/task"),
                                 [](const auto& task) {
                                   std::string name;
                                   std::ifstream(task.path() / "comm") >> name;
                                   return name == "worker";
                                 });
  };
  Workers workers(3, 20, 1, std::chrono::milliseconds(10));
  for (int round = 0; round < 2; ++round) {
    ASSERT_TRUE(support::WaitFor([&] { return running() == 0; }, support::Soon()));
    const auto together = std::make_shared<std::latch>(4);
    for (int i = 0; i < 3; ++i) {
      ASSERT_TRUE(workers.Run([together] { together->arrive_and_wait(); }));
    }
    together->arrive_and_wait();
  }
}

TEST(WorkersTest, AFullQueueRefuses) {
  std::latch started(1);
  std::latch release(1);
  Workers workers(1, 2);
  ASSERT_TRUE(workers.Run([&] {
    started.count_down();
    release.wait();
  }));
  started.wait();
  EXPECT_TRUE(workers.Run([] {}));
  EXPECT_TRUE(workers.Run([] {}));
  EXPECT_FALSE(workers.Run([] {}));
  release.count_down();
}

TEST(WorkersTest, WritesDoNotWaitForLongReads) {
  std::latch release(1);
  std::latch reads(4);
  std::latch wrote(1);
  std::atomic<int> read = 0;
  Workers workers(3, 20);
  for (int i = 0; i < 4; ++i) {
    ASSERT_TRUE(workers.Run(
        [&] {
          // Ends by itself, so that a write that must wait fails the test and does not hang it.
          const auto end = engine::Deadline::After(std::chrono::seconds(5));
          while (!release.try_wait() && !end.HasPassed()) {
          }
          ++read;
          reads.count_down();
        },
        Work::kLong));
  }
  int read_before = 0;
  ASSERT_TRUE(workers.Run([&] {
    read_before = read;
    release.count_down();
    wrote.count_down();
  }));
  wrote.wait();
  reads.wait();
  EXPECT_EQ(read_before, 0);
}

TEST(WorkersTest, LongReadsGiveWay) {
  const auto priority = [](Work work) {
    std::latch done(1);
    int priority = 0;
    Workers workers(4, 1);
    EXPECT_TRUE(workers.Run(
        [&] {
          priority = getpriority(PRIO_PROCESS, 0);
          done.count_down();
        },
        work));
    done.wait();
    return priority;
  };
  EXPECT_GT(priority(Work::kLong), priority(Work::kShort));
}

TEST(WorkersTest, ATaskThatThrowsEndsNothing) {
  support::ExpectErrorLogs();
  std::latch done(1);
  Workers workers(1, 4);
  ASSERT_TRUE(workers.Run([] { throw std::runtime_error("no memory"); }));
  ASSERT_TRUE(workers.Run([&done] { done.count_down(); }));
  done.wait();
}

TEST(WorkersTest, WhatWaitsAtTheEndIsDropped) {
  const auto held = std::make_shared<int>(1);
  bool ran = false;
  {
    std::latch started(1);
    std::latch release(1);
    auto workers = std::make_unique<Workers>(1, 4);
    ASSERT_TRUE(workers->Run([&] {
      started.count_down();
      release.wait();
    }));
    started.wait();
    ASSERT_TRUE(workers->Run([&ran, held] { ran = true; }));
    engine::Thread releaser("releaser", [&] {
      // The queue is emptied before the worker is waited for.
      while (held.use_count() > 1) {
      }
      release.count_down();
    });
    workers.reset();
  }
  EXPECT_FALSE(ran);
  EXPECT_EQ(held.use_count(), 1);
}

TEST(TickerTest, TicksUntilItEnds) {
  std::latch three(3);
  int ticks = 0;
  {
    engine::Ticker ticker("ticker", std::chrono::milliseconds(1), [&] {
      if (++ticks <= 3) {
        three.count_down();
      }
    });
    three.wait();
  }
  EXPECT_GE(ticks, 3);
}

TEST(TickerTest, TheEndDoesNotWaitForTheInterval) {
  std::latch ticked(1);
  engine::Ticker ticker("ticker", std::chrono::hours(1), [&] { ticked.count_down(); });
  ticked.wait();
}

TEST(WorkersTest, TenantsTakeTurns) {
  std::latch started(1);
  std::latch release(1);
  std::latch done(5);
  std::string order;
  Workers workers(1, 20);
  ASSERT_TRUE(workers.Run([&] {
    started.count_down();
    release.wait();
  }));
  started.wait();
  for (const char* tenant : {"a", "a", "a", "b", "b"}) {
    const auto task = [&, tenant] {
      order += tenant;
      done.count_down();
    };
    ASSERT_TRUE(workers.Run(task, Work::kShort, tenant));
  }
  release.count_down();
  done.wait();
  EXPECT_EQ(order, "ababa");
}

TEST(WorkersTest, ATenantWithoutAThreadGetsOneOfTheReserve) {
  std::latch release(1);
  std::atomic<int> searches = 0;
  std::atomic<bool> has_listed = false;
  Workers workers(1, 100, 2);
  workers.AddReserve();
  for (int i = 0; i < 40; ++i) {
    const auto search = [&] {
      ++searches;
      release.wait();
    };
    ASSERT_TRUE(workers.Run(search, Work::kLong, "busy"));
  }
  EXPECT_TRUE(support::WaitFor([&] { return searches == 2; }, support::Soon()));
  EXPECT_TRUE(workers.Run([&] { has_listed = true; }, Work::kLong, "quiet"));
  EXPECT_TRUE(support::WaitFor([&] { return has_listed.load(); }, support::Soon()));
  EXPECT_EQ(searches, 2);
  release.count_down();
}

}  // namespace
}  // namespace api
