// Kinds in the journal: their routes, and what a replica does about them at its start.

#pragma once

#include "api/dispatch/host.h"

namespace api {

// Fails with kFailedPrecondition if the journal's kinds contradict those of the file.
absl::Status InstallKinds(Host& host);

void AddKindDefinitionRoutes(Host& host);

}  // namespace api
