// The calls that devices and gateways make.

#pragma once

#include <string>

#include "tests/control_plane/plane.h"

namespace plane {

inline constexpr char kBadToken[] = "401 invalid, expired or already used token";
inline constexpr char kBlocked[] = "429 too many failed attempts";

inline Answer Redeem(const Replica& replica, const std::string& token,
                     const HttpHeaders& headers = {}) {
  return replica.Post("/api/v1/enroll", R"({"token":")" + token + "\"}", headers);
}

inline Answer AskRing(const Replica& replica, const std::string& token,
                      const std::string& address = "192.0.2.1") {
  return replica.Get("/api/v1/fleet/ring", From(address, Bearer(token)));
}

// `more` holds further members, each after a comma.
inline Answer SendReport(const Replica& replica, const std::string& token,
                         const std::string& more = "") {
  return replica.Post("/api/v1/fleet/report", R"({"hostname":"laptop")" + more + "}",
                      Bearer(token));
}

inline Answer Revoke(const Replica& replica, const std::string& id) {
  return replica.Post("/api/v1/devices/" + id + "/revoke");
}

inline Answer AskPosture(const Replica& replica, const std::string& user = kAlice,
                         const HttpHeaders& headers = Bearer(kGatewayToken)) {
  return replica.Get("/api/v1/gateway/posture?subject=" + user, headers);
}

// Each number has an address, and so a budget of failures, of its own.
inline std::string AddressNumber(int number) {
  return "10.0." + std::to_string(number / 256) + "." + std::to_string(number % 256);
}

}  // namespace plane
