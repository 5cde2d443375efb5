// `halo doctor` reads the server's settings here, and api/cli/doctor does the checks.

#pragma once

#include "api/cli/core/command.h"

namespace api::cli {

void AddDoctorCommand(Command& halo);

}  // namespace api::cli
