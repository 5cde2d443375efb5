#include "api/control/releases/ring_state.h"

#include <set>
#include <string_view>

namespace api::releases {

std::vector<std::string> RingState::Digests() const {
  if (!ring.pointer) {
    return {};
  }
  std::vector<std::string> digests = {ring.pointer->digest};
  std::set<std::string_view> seen = {ring.pointer->digest};
  for (const PointerState& channel : channels) {
    if (channel.pointer && seen.insert(channel.pointer->digest).second) {
      digests.push_back(channel.pointer->digest);
    }
  }
  return digests;
}

}  // namespace api::releases
