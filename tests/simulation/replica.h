// One replica's machine: its process, its cache, its network, and what it is known to have seen.

#pragma once

#include "projections/all.h"
#include "tests/simulation/checker.h"
#include "tests/simulation/connection.h"
#include "tests/simulation/scheduler.h"
#include "tests/simulation/server.h"

namespace simulation {

class Replica {
 public:
  Replica(std::string label, const std::string& folder, Database& database, const Checker& checker,
          Story& story);

  // Returns at once. A start that fails is repeated, as a supervisor would do.
  void Start();
  // Stops the process in order, or kills it if it is still starting.
  void Stop();
  void Kill();
  // REQUIRES: no process runs.
  void RemoveCache();
  // Does what --confirm-time does. REQUIRES: the replica serves.
  void ConfirmTime();

  bool is_running() const { return run_ != nullptr; }
  // Whether it runs, and has reached the database within about a minute.
  bool IsInTouch() const;
  // Checks what the replica serves, and returns it. Returns null if it serves nothing.
  const Node* Observe();
  const Node* seen() const { return seen_; }
  // Whether it has met another store than that of `own` before it knew any.
  bool MayBelongToAnotherStore(const Node& own) const;
  // The status is 0 if no answer comes.
  api::Response Call(api::RequestParts request);

  const std::string name;
  ServerSettings settings;
  bool is_cut_off = false;
  bool is_slow = false;   // Half of its messages are late.
  bool is_flaky = false;  // Some of its messages are late or dropped.

 private:
  struct Run {
    Process process;
    std::unique_ptr<Connection> connection;
    std::unique_ptr<Server> server;
    bool has_started = false;
    bool is_held = false;  // It saves no snapshot then.
    Duration reached_at = Elapsed();
    engine::ViewPtr observed;
    const Node* served = nullptr;
  };

  bool CarryMessage();
  void CheckSkippedStreams(const engine::View& view, const Node& node);
  void ReadLog(std::string_view line);
  void ObserveHeld();

  Database& database_;
  const Checker& checker_;
  Story& story_;
  const engine::Projections whole_ = projections::MainProjections();
  std::set<std::pair<engine::Digest, std::uint64_t>> checked_states_;
  Run* run_ = nullptr;  // It is never freed, because a killed process runs no destructor.
  const Node* seen_ = nullptr;
  const Node* saved_ = nullptr;
  std::set<const Node*> first_met_;  // The roots of the stores that it has met without a history.
};

}  // namespace simulation
