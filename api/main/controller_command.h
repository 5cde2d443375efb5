// `halo controller run` runs the controller on a data directory that no server has open.

#pragma once

#include "api/cli/core/command.h"

namespace api::cli {

void AddControllerCommand(Command& halo);

}  // namespace api::cli
