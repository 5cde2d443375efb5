// How much of the memory that the system gives this process its clients may take
// (api/http/memory_budget.h). All amounts are bytes. Thread-safe; calls may read /proc and /sys.

#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace api {

inline constexpr std::size_t kLeastClientMemory = std::size_t{16} << 20;
inline constexpr char kNoAddressSpace[] =
    "The server has too little address space left for this body; nothing was done";

// Returns the total of a MemoryBudget, lowered to a share of RLIMIT_AS and of the limits of the
// process' control groups, in version 1 or 2. The system's files are below `root`.
std::size_t DefaultClientMemory(const std::string& root = "");

// Whether enough of RLIMIT_AS is left now for workers to take large requests side by side. No
// budget can tell, because the state and each new thread take far more address space than memory.
bool HasAddressSpaceForWorkers();
// Whether enough is left for this body too. It is true for the body of any one record.
bool HasAddressSpaceForBody(std::uint64_t bytes);
// Whether enough is left for the values of a body, which take this much once they are parsed.
bool HasAddressSpaceToParse(std::size_t bytes);

}  // namespace api
