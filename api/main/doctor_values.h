// `halo doctor --values`: checks the values of a Helm release before they reach a cluster.

#pragma once

#include "api/cli/doctor/doctor.h"

namespace api::cli {

// Adds what the chart refuses to `config`, and what the server would refuse in the sections that
// the chart passes on. It also adds `server.args` to the server's flags. Blocks.
void InspectChartValues(DoctorConfig& config);

}  // namespace api::cli
