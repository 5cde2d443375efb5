// A server whose policy lets users ask for things.

#pragma once

#include "tests/control_plane/devices/calls.h"

namespace plane {

class ConsolePlane : public Plane {
 protected:
  void SetUp() override {
    Plane::SetUp();
    Replace("policy/halos.yaml", "[laptop]", R"([laptop, coder]
  requestable: [ring-opt-in, model, mcp-server, harness]
  catalog: [{name: wiki, url: "https://wiki.example.com", headers: {X-Key: hidden}}])");
  }

  void AskForWiki(const std::string& user) {
    const std::string body = R"({"kind":"mcp-server","item":"wiki","justification":"work"})";
    ASSERT_EQ(a().Post("/api/v1/requests", body, As(user)).Said(), "201");
  }

  void KillCanary() {
    ASSERT_EQ(a().Post("/api/v1/experiments/opus-canary/kill", R"({"reason":"x"})").Said(), "200");
  }

  void ReportHost(const std::string& name, const std::string& more = "") {
    const std::string body = R"({"hostname":")" + name + "\"" + more + "}";
    ASSERT_EQ(a().Post("/api/v1/fleet/report", body, Bearer(kFleetToken)).Said(), "204");
  }

  // Returns the cluster's path.
  std::string AddCluster(const std::string& name) {
    const Answer made = a().Post("/api/hyperfleet/v1/clusters",
                                 R"({"kind":"Cluster","spec":{},"name":")" + name + "\"}");
    EXPECT_EQ(made.status, 201) << made.body;
    return made.At("/href");
  }

  // Returns one member of each item of a list, with spaces between them.
  static std::string Each(const Answer& answer, const std::string& list, const char* member) {
    std::string values;
    for (int i = 0; i < answer.Count(list); ++i) {
      values.append(i == 0 ? "" : " ").append(answer.At(list + "/" + std::to_string(i) + member));
    }
    return values;
  }
};

}  // namespace plane
