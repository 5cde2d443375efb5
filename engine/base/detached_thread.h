// Starts a thread that nobody joins, for a call of the system that takes no deadline. All other
// work belongs on a Thread.

#pragma once

#include <functional>
#include <string>

namespace engine::inline libhalo {

// `name` is as for Thread. `body` may still run while the process exits, so it must own all that it
// uses, and must not log.
void RunDetached(std::string name, std::function<void()> body);

}  // namespace engine::inline libhalo
