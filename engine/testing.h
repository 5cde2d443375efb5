// Fixture tests a program's decisions and jobs on a store in memory, with a clock that the test
// moves. It needs no test framework. docs/library/testing.md is its manual.

#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "engine/store.h"

namespace engine::test::inline libhalo {

// It must outlive the jobs of its store.
class Fixture {
 public:
  // The clock stands at `start` until the test moves it. Faulty streams end the program.
  explicit Fixture(std::vector<Stream> streams, Timestamp start = kStart);
  ~Fixture();
  Fixture(const Fixture&) = delete;
  Fixture& operator=(const Fixture&) = delete;

  // Use it to start jobs, and to read.
  Store& store() { return *store_; }
  Timestamp now() const;

  // Commits the changes as one write. It ends the program if the tables refuse them, because the
  // test would mean nothing.
  void Given(const Changes& changes);
  // Sets what Reader::oldest_release returns, which is 0 at first.
  void SetOldestRelease(std::uint32_t release);
  // Works as Store::Write, and returns the function's changes once they have committed.
  absl::StatusOr<Changes> When(const Store::Decide& decide);

  // Moves the clock on, and returns when no job has anything left to do. That does not include the
  // jobs of RunAsLeader. Fails as a job that is failing, and after StoreOptions::timeout.
  absl::Status Advance(Duration time = {});

 private:
  class MovedClock;
  static constexpr Timestamp kStart{1'577'836'800'000'000};  // 2020-01-01T00:00:00Z

  const std::unique_ptr<MovedClock> clock_;
  const std::unique_ptr<Store> store_;
};

}  // namespace engine::test::inline libhalo
