// The files of `halo devices` share these functions. One thread.

#pragma once

#include "api/cli/core/command.h"

namespace api::cli {

// `server` belongs to the parent command, so that its flags may come before the word `enroll`.
void AddDeviceEnrollment(Command& devices, ServerFlags& server);

}  // namespace api::cli
