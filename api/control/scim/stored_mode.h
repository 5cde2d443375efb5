// Records `--scim-authoritative` in the store, so that a replica without the flag obeys it too.

#pragma once

#include "api/dispatch/host.h"

namespace api {

// Writes in the background, and tries again until it has succeeded once. Replicas whose flags
// disagree therefore do not keep overwriting each other.
void RecordScimMode(Host& host, bool is_authoritative);

}  // namespace api
