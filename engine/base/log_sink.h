// The engine logs one JSON object a line to standard error. These change that for the process.

#pragma once

#include <functional>
#include <string_view>

namespace engine::inline libhalo {

enum class Severity { kDebug, kInfo, kWarning, kError };

// Lines below `severity` are dropped. kInfo at start.
void SetLogLevel(Severity severity);

// Replaces where lines go (tests, the server's asynchronous sink). The line has no newline.
// An empty function restores standard error. REQUIRES: `sink` is thread-safe.
void SetLogSink(std::function<void(Severity, std::string_view line)> sink);

}  // namespace engine::inline libhalo
