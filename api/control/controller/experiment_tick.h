// Judges one experiment and submits what follows from its verdict (docs/controller.md).

#pragma once

#include "api/control/controller/tick.h"
#include "api/policy/evidence/report.h"

namespace api::controller {

// Removes the recorded actions of all experiments that do not run, so that a later run acts afresh.
absl::Status ForgetEndedRuns(Tick& tick);

// Appends the verdict to `reports` if it evaluated the experiment. REQUIRES: the experiment runs.
absl::Status TickExperiment(Tick& tick, const policy::Experiment& experiment,
                            std::vector<evidence::Report>& reports);

}  // namespace api::controller
