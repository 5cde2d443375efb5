#include "bench/counters/callgrind.h"

#include <algorithm>
#include <array>
#include <string>

namespace bench {
namespace {

// A function of mimalloc has several names, and the profile may use any of them.
bool AsksForMemory(const std::string& function) {
  const auto has = [&](const char* part) { return function.find(part) != std::string::npos; };
  return std::ranges::any_of(std::array{"alloc", "new", "memalign", "dup"}, has) && !has("_size");
}

}  // namespace

// A call names the callee's object only if it differs from the caller's.
ProfileCounts ReadProfile(std::istream& profile) {
  ProfileCounts counts;
  bool enters_allocator = false;
  std::string callee;
  for (std::string line; std::getline(profile, line);) {
    if (line.starts_with("totals: ")) {
      counts.instructions += std::stoull(line.substr(line.find(' ')));
    } else if (line.starts_with("cob=")) {
      enters_allocator = line.find("/libmimalloc") != std::string::npos;
    } else if (line.starts_with("cfn=")) {
      callee = line;
    } else if (line.starts_with("calls=")) {
      if (enters_allocator && AsksForMemory(callee)) {
        counts.allocations += std::stoull(line.substr(line.find('=') + 1));
      }
      enters_allocator = false;
    }
  }
  return counts;
}

}  // namespace bench
