// The fixture of service tokens.

#pragma once

#include "tests/control_plane/plane.h"
#include "tests/support/paths.h"

namespace plane::service_token_cases {

using support::kClusters;
using testing::AllOf;
using testing::StartsWith;

inline constexpr char kTokens[] = "/api/v1/service-tokens";
inline constexpr char kRevoked[] = "401 the service token is revoked";

inline std::string IdOf(const std::string& token) {
  return token.substr(9, 16);
}

inline std::string ClusterNamed(const std::string& name) {
  return R"({"kind":"Cluster","spec":{},"name":")" + name + "\"}";
}

class TokenPlane : public Plane {
 protected:
  // `more` has further members, each after a comma.
  Answer Order(const std::string& name, const std::string& role, const std::string& more = "",
               const HttpHeaders& caller = support::HaloServer::Admin()) {
    return a().Post(kTokens, R"({"name":")" + name + R"(","role":")" + role + "\"" + more + "}",
                    caller);
  }
  std::string Make(const std::string& role) { return Order("bot", role).At("/token"); }
  Answer Revoke(const std::string& token, const std::string& reason = "leaked") {
    return a().Post(std::string(kTokens) + "/" + IdOf(token) + "/revoke",
                    R"({"reason":")" + reason + "\"}");
  }
  std::string SaidTo(const std::string& token) {
    return b().Get("/api/v1/me", Bearer(token)).Said();
  }

  // Returns the exit code, a blank, standard output and standard error. `halo` uses Alice's
  // operator token, and the store's flags are the script's arguments.
  std::string Shell(const std::string& script) {
    std::vector<std::string> argv = {"sh", "-c", R"(halo() { "$PROGRAM" "$@"; }; )" + script, "sh"};
    argv.insert(argv.end(), store->flags().begin(), store->flags().end());
    const support::Finished run = Must(support::RunProcess(
        {.argv = argv,
         .env = {"PROGRAM=" + support::Program("halo"), "SERVER=" + support::Program("halo-server"),
                 "HOME=" + PathOf("home"), "XDG_CONFIG_HOME=" + PathOf("home"),
                 "HALO_SERVER=" + (a().server == nullptr ? "" : a().server->url()),
                 "HALO_TOKEN=" + As(kAlice)[0].second.substr(7)},
         .working_directory = PathOf("")},
        engine::Deadline::After(std::chrono::minutes(2))));
    return std::to_string(run.exit.code) + " " + run.out + run.err;
  }
};

class ServiceTokenTest : public TokenPlane {};
class ServiceTokenReplicasTest : public TokenPlane {};

}  // namespace plane::service_token_cases
