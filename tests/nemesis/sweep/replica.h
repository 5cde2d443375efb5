// Replica is the engine as a server runs it: a store, a follower and a committer.

#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "engine/postgres/postgres.h"
#include "engine/state/rebuilder.h"
#include "engine/write/committer.h"
#include "tests/support/hooked_journal.h"
#include "tests/support/toy_commands.h"

namespace sweep {

inline constexpr int kMaxSessions = 10;

// Thread-safe; calls block.
class Replica {
 public:
  // `name` is its application_name. `empty_url` leads to a second database, for migrations.
  static absl::StatusOr<std::unique_ptr<Replica>> Open(const std::string& name,
                                                       const std::string& url,
                                                       const std::string& empty_url);

  const std::string& name() const { return empty_database_.application_name; }
  engine::Engine& store() { return *store_; }
  engine::Follower& follower() { return follower_; }
  const engine::postgres::Options& empty_database() const { return empty_database_; }
  // A committer makes one placed call at a time. Several at once could all wait for the standby,
  // and leave no connection to reads.
  engine::Mutex& placing() { return placing_; }

  support::Ended Commit(support::ToyBody body, const support::ToyTerms& terms = {});
  // Commits one batch without an optimistic transaction, as under contention. Returns how the last
  // command has ended.
  support::Ended CommitLocked(const std::vector<support::ToyBody>& bodies,
                              const support::ToyTerms& terms);

 private:
  support::Ended SubmitAndWait(const std::vector<support::ToyBody>& bodies,
                               const support::ToyTerms& terms);
  Replica(std::unique_ptr<engine::Engine> store, engine::postgres::Options empty_database);

  const engine::postgres::Options empty_database_;
  const std::unique_ptr<engine::Engine> store_;
  engine::Follower follower_;
  engine::Rebuilder rebuilder_;
  engine::Mutex submitting_;
  engine::Mutex placing_;
  std::atomic<int> locked_commits_ = 0;
  support::HookedJournal hooked_;
  engine::Committer committer_;
};

// Returns the toy streams and `statuses`.
engine::Catalogue SweptStreams();

// Returns a toy projection for each stream, and the real one of `statuses`.
std::vector<std::unique_ptr<engine::Projection>> Projections(
    const std::vector<engine::StreamId>& streams);

}  // namespace sweep
