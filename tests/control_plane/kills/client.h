// A client of the kill list, as a gateway is one. It is shared by the tests and the benchmark.

#pragma once

#include "tests/api/http/raw_client.h"
#include "tests/control_plane/plane.h"

namespace plane {

inline constexpr char kGatewayList[] = "/api/v1/gateway/killswitch";
inline constexpr char kDeviceList[] = "/api/v1/fleet/killswitch";
inline constexpr char kReason[] = R"({"reason":"errors"})";

// Returns the payload of an envelope. Throws unless the fixture's kill key has signed it.
Answer Verified(const std::string& envelope);
Answer Poll(const Replica& replica);
std::int64_t IssuedAt(const Answer& payload);

class KillWatch {
 public:
  explicit KillWatch(const Replica& replica, const std::string& list = kGatewayList,
                     const std::string& token = kGatewayToken);

  const support::RawAnswer& head() const { return head_; }
  // Blocks for the next envelope; empty if none comes.
  std::string Next();
  // Blocks until the server ends the stream. Returns false if it does not, or sends an event first.
  bool EndsWithoutEvent();

 private:
  support::RawClient client_;
  support::RawAnswer head_;
};

}  // namespace plane
