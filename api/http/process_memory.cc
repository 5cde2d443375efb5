#include "api/http/process_memory.h"

#include <algorithm>
#include <filesystem>
#include <fstream>

#include <sys/resource.h>
#include <unistd.h>

#include "api/http/memory_budget.h"
#include "engine/record.h"

namespace api {
namespace {

// Each thread that a request wakes may map 32 MiB for the allocator, and 8 MiB for its stack.
constexpr std::size_t kAddressSpaceOfWorkers = std::size_t{256} << 20;

// A file that is missing, or says `max`, sets no limit.
std::size_t FirstNumberIn(const std::string& path, std::size_t otherwise) {
  std::size_t number = 0;
  return std::ifstream(path) >> number ? number : otherwise;
}

// A container may see its own group at the top of the mount, whatever its path is.
std::size_t LowestLimitFrom(std::filesystem::path group, const std::string& mount,
                            const char* file) {
  std::size_t limit = FirstNumberIn(mount + "/" + file, SIZE_MAX);
  for (; group.has_relative_path(); group = group.parent_path()) {
    limit = std::min(limit, FirstNumberIn(mount + (group / file).string(), SIZE_MAX));
  }
  return limit;
}

std::size_t CgroupMemoryLimit(const std::string& root) {
  const std::string mount = root + "/sys/fs/cgroup";
  std::ifstream lines(root + "/proc/self/cgroup");
  std::size_t limit = SIZE_MAX;
  for (std::string number, controllers, group; std::getline(lines, number, ':') &&
                                               std::getline(lines, controllers, ':') &&
                                               std::getline(lines, group);) {
    if (controllers.empty()) {
      limit = std::min(limit, LowestLimitFrom(group, mount, "memory.max"));
    } else if (controllers.find("memory") != std::string::npos) {
      limit = std::min(limit, LowestLimitFrom(group, mount + "/memory", "memory.limit_in_bytes"));
    }
  }
  return limit;
}

std::size_t SpareAddressSpace() {
  rlimit limit{};
  if (getrlimit(RLIMIT_AS, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY) {
    return SIZE_MAX;
  }
  const std::size_t used =
      FirstNumberIn("/proc/self/statm", 0) * static_cast<std::size_t>(sysconf(_SC_PAGESIZE));
  return limit.rlim_cur - std::min<std::size_t>(used, limit.rlim_cur);
}

}  // namespace

std::size_t DefaultClientMemory(const std::string& root) {
  const std::size_t limit = std::min(CgroupMemoryLimit(root), SpareAddressSpace());
  return std::clamp(limit / 8 * 3, kLeastClientMemory, MemoryBudget().total);
}

bool HasAddressSpaceForWorkers() {
  return SpareAddressSpace() >= kAddressSpaceOfWorkers;
}

bool HasAddressSpaceForBody(std::uint64_t bytes) {
  // The body is copied as it grows, and others may arrive with it.
  constexpr std::size_t kCopies = 8;
  return bytes <= 2 * engine::kMaxRecordBytes ||
         SpareAddressSpace() / kCopies >= kAddressSpaceOfWorkers / kCopies + bytes;
}

// A list that grows has its old and its new place at once.
bool HasAddressSpaceToParse(std::size_t bytes) {
  return SpareAddressSpace() / 2 >= bytes;
}

}  // namespace api
