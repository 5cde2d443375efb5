// Records what each kind of work says to Postgres, and cuts it at every message in every way.

#pragma once

#include <functional>
#include <vector>

#include "tests/nemesis/sweep/checker.h"

namespace sweep {

struct PlannedCut {
  const Work* work = nullptr;
  bool is_pooled = false;
  Cut cut;
};

// Returns the messages that the work sends and gets each time.
std::vector<Message> RecordWork(Site& site, const Work& work);

// Takes all cuts that there are, and returns those to make.
using CutChoice = std::function<std::vector<PlannedCut>(std::vector<PlannedCut> all)>;

// Makes the chosen cuts, checks after each, and checks again on the promoted standby. Prints a
// summary, and fails the running test for each finding.
void SweepNetwork(const CutChoice& choose);

}  // namespace sweep
