// What a browser does with the answers of a login.

#pragma once

#include <string>

#include "api/http/request.h"
#include "tests/control_plane/plane.h"

namespace plane {

// Returns the header that sends the answer's last cookie back.
inline HttpHeaders CookieOf(const Answer& answer) {
  const std::string line = answer.Header("set-cookie");
  return {{"Cookie", line.substr(0, line.find(';'))}};
}

inline std::string RedirectParameter(const Answer& answer, const std::string& name) {
  api::RequestParts parts;
  parts.target = answer.Header("location").replace(0, answer.Header("location").find('?'), "/");
  return std::string(api::Request(parts).Query(name).value_or(""));
}

// Returns the session's roles, or the refusal.
inline std::string RolesOn(const Replica& replica, const HttpHeaders& session) {
  const Answer answer = replica.Get("/api/v1/capabilities", session);
  return answer.status == 200 ? answer.At("/roles") : answer.Said();
}

inline constexpr char kLoggedOut[] = "401 login required";

}  // namespace plane
