// RequestsPlane: servers whose policy offers something of each kind and has a forge.

#pragma once

#include "tests/control_plane/plane.h"
#include "tests/control_plane/requests/forge.h"

namespace plane {

inline constexpr char kRequestsRoute[] = "/api/v1/requests";

class RequestsPlane : public Plane {
 protected:
  void SetUp() override;

  // Starts a server that has the clone of this name, and makes the clone if needed.
  Replica StartWriter(const std::string& clone, std::vector<std::string> env = {});
  // Starts a() and, on Postgres, `second`.
  void StartWriters();
  Replica& other() { return second.server == nullptr ? a() : second; }

  static Answer Ask(const Replica& replica, const std::string& user = kAlice,
                    const std::string& kind = "ring-opt-in", const std::string& item = "beta",
                    const std::string& justification = "new model");
  static Answer Decide(const Replica& replica, const std::string& id,
                       const std::string& verb = "approve", const std::string& body = "");
  // Returns the request's status, its effect's state if any, and the actions of its audit entries.
  static std::string Story(const Replica& replica, const std::string& id);
  std::string LastDetails(const std::string& action);

  // From now on `gh` waits until ReleaseGh.
  void HoldGh() const;
  void AwaitGh() const;
  void ReleaseGh() const;

  // Makes all calls at once, and returns how often each status came: "200x1 409x49". A call
  // that gets no answer has the status -1.
  static std::string AtOnce(int count, const std::function<int(int)>& call);

  std::unique_ptr<Forge> forge;
  Replica second;
};

}  // namespace plane
