#include "engine/tables/disk/disk_store.h"

namespace engine::inline libhalo {
namespace {

constexpr char kDiskFaultMark[] = "halo/disk-fault";

}  // namespace

absl::Status DiskFaultError(DiskFault fault, std::string_view why) {
  absl::Status error = absl::UnavailableError("a table on the local disk: " + std::string(why));
  error.SetPayload(kDiskFaultMark, absl::Cord(std::string(1, static_cast<char>(fault))));
  return error;
}

std::optional<DiskFault> DiskFaultOf(const absl::Status& status) {
  const auto mark = status.GetPayload(kDiskFaultMark);
  return mark ? std::optional(static_cast<DiskFault>((*mark)[0])) : std::nullopt;
}

}  // namespace engine::inline libhalo
