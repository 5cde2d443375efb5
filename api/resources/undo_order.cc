#include <algorithm>
#include <utility>

#include "api/resources/undo.h"
#include "engine/base/guard.h"

namespace api {
namespace {

using RollbackChecks = std::vector<projections::RollbackCheck>;

std::vector<std::optional<std::size_t>> SpreadObstacles(const RollbackChecks& checks) {
  std::vector<std::optional<std::size_t>> blocked_by(checks.size());
  std::vector<std::vector<std::size_t>> needed_by(checks.size());
  std::vector<std::size_t> open;
  for (std::size_t step = 0; step < checks.size(); ++step) {
    for (const std::size_t needed : checks[step].needs) {
      needed_by[needed].push_back(step);
    }
    for (const std::size_t original : checks[step].makes_room_for) {
      needed_by[original].push_back(step);
    }
    if (!checks[step].obstacles.empty()) {
      blocked_by[step] = step;
      open.push_back(step);
    }
  }
  while (!open.empty()) {
    const std::size_t blocked = open.back();
    open.pop_back();
    for (const std::size_t step : needed_by[blocked]) {
      if (!blocked_by[step]) {
        blocked_by[step] = blocked;
        open.push_back(step);
      }
    }
  }
  return blocked_by;
}

// Finds the strongly connected components by Tarjan's algorithm, which ends each one after all that
// it needs. It does not recurse, because a chain of references can be as long as the plan.
class UndoGrouper {
 public:
  UndoGrouper(const RollbackChecks& checks, std::vector<UndoWave>& waves)
      : checks_(checks), waves_(waves), marks_(checks.size()) {}

  void Visit(std::size_t root) {
    if (marks_[root].number == 0) {
      Enter(root);
    }
    while (!path_.empty()) {
      const std::size_t step = path_.back();
      Mark& mark = marks_[step];
      if (mark.needs_done == checks_[step].needs.size()) {
        Leave(step);
        continue;
      }
      const std::size_t needed = checks_[step].needs[mark.needs_done];
      if (marks_[needed].number == 0) {
        Enter(needed);
        continue;
      }
      ++mark.needs_done;
      if (marks_[needed].is_placed) {
        mark.wave = std::max(mark.wave, marks_[needed].wave + 1);
      } else {
        mark.lowest = std::min(mark.lowest, marks_[needed].lowest);
      }
    }
  }

 private:
  struct Mark {
    std::size_t number = 0;  // In the order of the visits, from 1 on.
    std::size_t lowest = 0;  // The lowest number of an open step that it reaches.
    std::size_t needs_done = 0;
    std::size_t wave = 0;
    bool is_placed = false;
  };

  void Enter(std::size_t step) {
    marks_[step].number = marks_[step].lowest = ++visits_;
    path_.push_back(step);
    open_.push_back(step);
  }

  void Leave(std::size_t step) {
    path_.pop_back();
    if (!GUARD("undo.cycles", marks_[step].lowest == marks_[step].number)) {
      return;
    }
    UndoGroup group;
    std::size_t wave = 0;
    while (group.empty() || group.back() != step) {
      group.push_back(open_.back());
      wave = std::max(wave, marks_[open_.back()].wave);
      open_.pop_back();
    }
    for (const std::size_t member : group) {
      marks_[member].wave = wave;
      marks_[member].is_placed = true;
    }
    std::ranges::sort(group);
    waves_.resize(std::max(waves_.size(), wave + 1));
    waves_[wave].push_back(std::move(group));
  }

  const RollbackChecks& checks_;
  std::vector<UndoWave>& waves_;
  std::vector<Mark> marks_;
  std::vector<std::size_t> path_;
  std::vector<std::size_t> open_;
  std::size_t visits_ = 0;
};

}  // namespace

UndoOrder OrderUndo(const RollbackChecks& checks) {
  UndoOrder order{.waves = {}, .blocked_by = SpreadObstacles(checks)};
  UndoGrouper grouper(checks, order.waves);
  for (std::size_t step = 0; step < checks.size(); ++step) {
    if (!order.blocked_by[step]) {
      grouper.Visit(step);
    }
  }
  return order;
}

}  // namespace api
