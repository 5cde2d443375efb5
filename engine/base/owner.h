// Keeps root's tools from leaving files that the service's user cannot open.

#pragma once

#include <string>

namespace engine::inline libhalo {

// If this process is root, gives the file or directory at `path` to the user and group that own the
// directory above it. It changes only what root owns, and no link. A refusal is logged, because
// root in a container may lack the right and still use the file. Thread-safe; blocks.
void LeaveToOwner(const std::string& path);

}  // namespace engine::inline libhalo
