// The fixture of the cases about kinds.

#pragma once

#include <absl/strings/str_format.h>

#include "tests/control_plane/plane.h"

namespace plane::kind_cases {

inline constexpr char kKind[] = "/api/v1/kinds/Database";
inline constexpr char kConfirmedKind[] = "/api/v1/kinds/Database?confirm=All";
inline constexpr char kDatabases[] = "/api/hyperfleet/v1/databases";

// Returns the definition of Database with further members, each of which starts with a comma.
inline std::string Database(const std::string& more = "") {
  return R"({"kind":"Database","plural":"databases")" + more + "}";
}

inline std::string MaxSize(int size) {
  return absl::StrFormat(R"(,"schema":{"properties":{"size":{"maximum":%d}}})", size);
}

inline Answer Send(const Replica& replica, const std::string& method, const std::string& path,
                   const std::string& body = "") {
  return replica.Call({method, path, body, support::HaloServer::Admin()});
}

inline Answer Create(const Replica& replica, const std::string& name,
                     const std::string& spec = "{}",
                     const HttpHeaders& headers = support::HaloServer::Admin()) {
  return replica.Post(kDatabases,
                      absl::StrFormat(R"({"kind":"Database","name":"%s","spec":%s})", name, spec),
                      headers);
}

inline int Report(const Replica& replica, const std::string& href, const std::string& adapter) {
  return Send(replica, "PUT", href + "/statuses",
              R"({"observed_generation":1,"conditions":[
      {"type":"Available","status":"True"},{"type":"Applied","status":"True"},
      {"type":"Health","status":"True"}],"adapter":")" +
                  adapter + "\"}")
      .status;
}

inline std::string CountReconciled(const Replica& replica) {
  return replica.Get(std::string(kDatabases) + "?search=status.conditions.Reconciled%3D'True'")
      .At("/total");
}

}  // namespace plane::kind_cases
