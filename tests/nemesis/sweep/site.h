// Site is one store, a schema with a role of its own, and two replicas: the victim, behind a
// cutter, and another one. Many sites share a Pair, so that their cuts wait out timeouts side by
// side.

#pragma once

#include <array>
#include <memory>
#include <string>

#include "tests/nemesis/sweep/cutter.h"
#include "tests/nemesis/sweep/replica.h"
#include "tests/nemesis/sweep/work.h"
#include "tests/support/pgbouncer.h"
#include "tests/support/postgres.h"
#include "tests/support/session.h"

namespace sweep {

// A primary, its synchronous standby, and a pooler in front of the primary.
struct Pair {
  static absl::StatusOr<Pair> Start();
  // Kills the primary, and promotes the standby with whatever it has received.
  absl::Status FailOver() const;

  std::unique_ptr<support::PostgresCluster> primary;
  std::unique_ptr<support::PostgresCluster> standby;
  std::unique_ptr<support::PgBouncer> pooler;
};

// One thread; calls block.
class Site {
 public:
  static absl::StatusOr<std::unique_ptr<Site>> Open(const Pair& pair, bool is_pooled);

  Replica& victim() { return *victim_; }
  Replica& other() { return *other_; }
  Cutter& cutter() { return *cutter_; }
  bool is_pooled() const { return is_pooled_; }

  // Returns a task with a new id, ready to run.
  absl::StatusOr<Task> Prepare(const Work& work);

  // These go straight to the server, as its superuser.
  absl::Status Run(const std::string& sql) { return Value(sql).status(); }
  absl::Status RunOnSecond(const std::string& sql) { return Value(sql, true).status(); }
  absl::StatusOr<std::string> Value(const std::string& sql, bool on_second = false);
  // Counts the victim's sessions that meet `condition`; -1 if the server does not answer.
  int Sessions(const std::string& condition);
  // From now on they go to `cluster`.
  void Observe(const support::PostgresCluster& cluster);
  std::string url() const { return observed_->Url("postgres", role_); }

 private:
  Site() = default;

  const support::PostgresCluster* observed_ = nullptr;
  std::string role_;  // Also the name of its schema, its victim and its second database.
  std::array<std::unique_ptr<support::Session>, 2> observers_;
  bool is_pooled_ = false;
  bool has_second_ = false;
  int tasks_ = 0;
  std::unique_ptr<Cutter> cutter_;
  std::unique_ptr<Replica> victim_;
  std::unique_ptr<Replica> other_;
};

// Runs `body` for each index below `count`, all at once, and waits for them.
void InParallel(std::size_t count, const std::function<void(std::size_t)>& body);

}  // namespace sweep
