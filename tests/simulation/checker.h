// The model. It checks each commit and each state that a replica serves
// (docs/internals/simulation.md).

#pragma once

#include <set>

#include "engine/state/view.h"
#include "tests/simulation/database.h"
#include "tests/simulation/disks.h"
#include "tests/simulation/facts.h"
#include "tests/simulation/report_times.h"
#include "tests/simulation/story.h"
#include "tests/simulation/volumes.h"

namespace simulation {

inline constexpr std::chrono::days kDeviceRetention(7);
inline constexpr std::chrono::days kAuditRetention(30);

// A violation ends the process. No call gives another thread a turn.
class Checker {
 public:
  // It marks the beginning of a request.
  struct Window {
    const Node* head;
    std::size_t nodes;
    std::uint64_t epoch;
  };

  Checker(Database& database, Story*& story);

  const Facts& FactsAt(const Node& node) const { return facts_.at(node.number); }
  const Disks& DisksAt(const Node& node) const { return disks_.at(node.number); }
  const Volumes& VolumesAt(const Node& node) const { return volumes_.at(node.number); }
  Window OpenWindow() const;
  // Returns whether each state that the database has had since then allows this write of a disk.
  bool WasAlwaysAllowed(const Window& window, const std::string& id, int size) const;
  // Returns the first node with the state of a main lane's view, or null.
  const Node* FindNode(const engine::View& view) const;
  // Works as FindNode, but checks the view, and fails the run if there is no such node.
  const Node& NodeOf(const engine::View& view, const std::string& replica) const;
  // A replica that had served `seen` serves `now`.
  void CheckStep(const std::string& replica, const Node& seen, const Node& now) const;

  bool has_clock_jumped = false;
  std::vector<IncarnationStart> incarnation_starts = {IncarnationStart()};
  Outage last_outage;
  // The store was restored while no process ran, and the operator has not confirmed it yet.
  bool lacks_witness = false;

 private:
  struct Loss;

  void AddNode(const Node& node);
  std::string FaultOfChange(const Node& node, const Fact& before, const Fact& fact,
                            Author author) const;
  bool HasAuthor(const Node& node, const Fact& fact) const;
  bool IsLeaversDevice(const Fact& device, const Facts& facts) const;
  void AddReportTimes(const Node& node);
  void AddDisks(const Node& node);
  void CheckCompaction(const Node& node) const;
  void NoteDecision(const Node& node, Author author, Fact& fact);
  // Returns the facts that requests have made about a subject, in any history, the oldest first.
  std::vector<const Fact*> Decisions(const Subject& subject) const;
  bool Holds(const Fact& denial, const Loss& loss) const;
  bool IsStatedLimit(const Fact& denial, const Loss& loss) const;

  const Database& database_;
  Story*& story_;
  std::deque<Fact> versions_;
  std::deque<Facts> facts_;               // By the node's number.
  std::deque<ReportTimes> report_times_;  // Likewise.
  std::deque<Disks> disks_;               // Likewise.
  std::deque<Volumes> volumes_;           // Likewise.
  std::map<std::uint64_t, const Node*> by_digest_;
  // After a jump of the clock, rows have a time in the future.
  std::map<const engine::Record*, engine::Timestamp> written_at_;
  std::map<Subject, std::vector<const Fact*>> decisions_;
};

}  // namespace simulation
