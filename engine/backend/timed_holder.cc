#include "engine/backend/timed_holder.h"

#include <charconv>
#include <cstdint>

namespace engine::inline libhalo {
namespace {

constexpr std::string_view kTimedHolderPrefix = "halo-ttl-ms=";

}  // namespace

std::string TimedHolder(std::chrono::milliseconds ttl, const std::string& id) {
  return std::string(kTimedHolderPrefix) + std::to_string(ttl.count()) + "/" + id;
}

std::optional<std::chrono::milliseconds> TimeToLiveOf(std::string_view holder) {
  if (!holder.starts_with(kTimedHolderPrefix)) {
    return std::nullopt;
  }
  holder.remove_prefix(kTimedHolderPrefix.size());
  std::uint32_t ttl_ms = 0;
  if (std::from_chars(holder.data(), holder.data() + holder.size(), ttl_ms).ec != std::errc()) {
    return std::nullopt;
  }
  return std::chrono::milliseconds(ttl_ms);
}

}  // namespace engine::inline libhalo
