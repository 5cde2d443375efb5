// Fixture tests a program's decisions and jobs on a store in memory, with a clock that the test
// moves. It needs no test framework. docs/library/testing.md is its manual.

#pragma once

#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "engine/store.h"

namespace engine::test::inline libhalo {

// It must outlive the jobs of its store. Each write saves and loads its new states, if their table
// has a StateCodec. It fails with kInvalidArgument if one of them loads as another state.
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
  // Works as Store::Write, and returns the function's changes once they have committed. A retry of
  // a write that has committed returns none. The changes include removals of missing keys, which
  // write no record.
  absl::StatusOr<Changes> When(const Store::Decide& decide, const WriteOptions& options = {});
  // For a function that returns an Outcome, or a StatusOr of one. It works as Store::Execute, and
  // returns a StatusOr of the Outcome. That of a retry has the first result, and no changes.
  template <class Function>
    requires requires(QueryResult<Function> outcome) { outcome->result; }
  QueryResult<Function> When(Function decide, const WriteOptions& options = {}) {
    const bool is_retry = HasCommitted(options);
    Changes changes;
    const auto note_changes = [&](const Reader& state) {
      QueryResult<Function> outcome = decide(state);
      changes = outcome.ok() && !is_retry ? outcome->changes : Changes();
      return outcome;
    };
    HALO_ASSIGN_OR_RETURN(auto result, store_->Execute(note_changes, options));
    return Outcome<decltype(result)>{std::move(changes), std::move(result)};
  }

  // Moves the clock on, and returns when no job has anything left to do. That does not include the
  // jobs of RunAsLeader. On its way the clock stops at each time that a DueIndex has, until the
  // jobs are done. Fails as a job that is failing at the end. It fails with kDeadlineExceeded, and
  // leaves the clock there, if no stop has ended without an error within StoreOptions::timeout.
  //
  // To wait until a job has parked an event, give it a `park_after` of at most 5, and call this
  // until it returns OK. After five failures the job gives up its lease for five real seconds.
  absl::Status Advance(Duration time = {});

 private:
  class MovedClock;
  static constexpr Timestamp kStart{1'577'836'800'000'000};  // 2020-01-01T00:00:00Z

  // Whether a write with this retry key has committed.
  bool HasCommitted(const WriteOptions& options);

  const std::unique_ptr<MovedClock> clock_;
  const std::unique_ptr<Store> store_;
};

}  // namespace engine::test::inline libhalo
