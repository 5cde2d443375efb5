// The engine logs one JSON object a line to standard error. These change that for the process.

#pragma once

#include <functional>
#include <string_view>

namespace engine::inline libhalo {

enum class Severity { kDebug, kInfo, kWarning, kError };

// Drops the lines below `severity`. The level is kInfo at first.
void SetLogLevel(Severity severity);

// Passes each line to `sink`, without a newline. Any thread may call `sink`, so it must be
// thread-safe. An empty function brings standard error back.
void SetLogSink(std::function<void(Severity, std::string_view line)> sink);

}  // namespace engine::inline libhalo
