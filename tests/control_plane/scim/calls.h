// The calls that an identity provider makes.

#pragma once

#include <string>

#include "api/identity/secrets.h"
#include "tests/control_plane/plane.h"

namespace plane {

inline constexpr char kScimToken[] = "the-scim-token";
inline constexpr char kDeactivate[] = R"({"op":"Replace","path":"active","value":"False"})";
inline constexpr char kReactivate[] = R"({"op":"replace","value":{"active":true}})";
inline const std::string kTurnedAway = "user is deactivated or not provisioned";

inline Answer Scim(const Replica& replica, const std::string& method, const std::string& path,
                   const std::string& body = "", const HttpHeaders& headers = Bearer(kScimToken)) {
  Answer answer = replica.Call({method, "/scim/v2/" + path, body, headers});
  EXPECT_EQ(answer.Header("content-type"), answer.status == 204 ? "" : "application/scim+json");
  EXPECT_EQ(answer.Header("cache-control"), "no-store");
  return answer;
}

inline Answer ScimPatch(const Replica& replica, const std::string& path,
                        const std::string& operations) {
  return Scim(replica, "PATCH", path, R"({"Operations":[)" + operations + "]}");
}

// Returns the new resource's id. `more` holds further members, each after a comma.
inline std::string ProvisionUser(const Replica& replica, const std::string& name,
                                 const std::string& more = "") {
  const Answer made = Scim(replica, "POST", "Users", R"({"userName":")" + name + '"' + more + "}");
  EXPECT_EQ(made.status, 201) << made.body;
  return made.At("/id");
}

inline std::string MemberList(const std::vector<std::string>& ids) {
  api::JsonArray members;
  for (const std::string& id : ids) {
    members.emplace_back(api::JsonObject{{"value", id}});
  }
  return api::CanonicalJson(members);
}

inline std::string ProvisionGroup(const Replica& replica, const std::string& name,
                                  const std::vector<std::string>& ids = {}) {
  const Answer made =
      Scim(replica, "POST", "Groups",
           R"({"displayName":")" + name + R"(","members":)" + MemberList(ids) + "}");
  EXPECT_EQ(made.status, 201) << made.body;
  return made.At("/id");
}

inline Answer ChangeMembers(const Replica& replica, const std::string& group, const std::string& op,
                            const std::vector<std::string>& ids) {
  return ScimPatch(replica, "Groups/" + group,
                   R"({"op":")" + op + R"(","path":"members","value":)" + MemberList(ids) + "}");
}

}  // namespace plane
