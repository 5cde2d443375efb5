// `halo users erase`.

#pragma once

#include "api/cli/core/command.h"

namespace api::cli {

void AddUserErasure(Command& users);

}  // namespace api::cli
