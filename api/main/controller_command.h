// `halo controller run` runs the controller on a data directory that no server has open.

#pragma once

#include "api/cli/options/command_line.h"

namespace api::cli {

void AddControllerCommand(CLI::App& app, CommandLine& line);

}  // namespace api::cli
