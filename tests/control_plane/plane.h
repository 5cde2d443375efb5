// Plane: the fixture of the control plane's cases, over real server processes.
//
//   class RingTest : public Plane {};
//   ON_BOTH_STORES(RingTest);
//   TEST_P(RingTest, ...) { StartTwo(); EXPECT_EQ(b().Get(path).At("/ring"), "ga"); }
//
// Every answer is checked against the served OpenAPI document. A helper that cannot do its work
// throws, which fails the test.

#pragma once

#include <map>
#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

#include <gmock/gmock.h>

#include "api/common/json.h"
#include "tests/support/halo_server.h"

namespace plane {

using support::HttpHeaders;
using testing::HasSubstr;
using testing::Not;

inline constexpr char kGatewayToken[] = "7c1e9b04d2a85f36e0b7491ac8d35f62";
inline constexpr char kFleetToken[] = "the-fleet-token";
inline constexpr char kSessionKey[] = "0123456789abcdef0123456789abcdef";
inline constexpr char kAlice[] = "alice@example.com";  // She is in the ring `ga`.
inline constexpr char kCarol[] = "carol@example.com";  // She is in the ring `canary`.

void Must(const absl::Status& status);
template <class Value>
Value Must(absl::StatusOr<Value> value) {
  Must(value.status());
  return *std::move(value);
}
// Polls for up to 30 seconds.
bool Eventually(const std::function<bool()>& condition);

HttpHeaders Bearer(const std::string& token);
// The operator's token of one of Plane::users.
std::string OperatorToken(const std::string& user);
HttpHeaders As(const std::string& user);
// A session that begins now, sealed as Halos does. halos.yaml gives roles to the groups.
std::string SessionValue(const std::string& user, const std::vector<std::string>& groups = {});
HttpHeaders Session(const std::string& user, const std::vector<std::string>& groups = {});
// Adds the client's address, as a proxy does.
HttpHeaders From(const std::string& address, HttpHeaders headers = {});
// An Ed25519 key in PEM that depends only on `name`. The kill key has the name "kill", and the
// release key "release".
std::string PrivateKeyPem(const std::string& name);
// The environment of a server whose wall clock is off by `offset`, such as "+50" or "-1h".
std::vector<std::string> ClockOffBy(const std::string& offset);

struct Answer : support::HttpResponse {
  api::JsonValue json;

  // Returns the value at a JSON pointer: a string as it is, the rest as JSON, or "<absent>".
  std::string At(const std::string& pointer) const;
  // Returns the number of items of an array.
  int Count(const std::string& pointer = "") const;
  // Returns the status and, if there is one, the error: "404 device not found".
  std::string Said() const;
};

// Thread-safe: each request has a connection of its own.
struct Replica {
  std::unique_ptr<support::HaloServer> server;

  Answer Call(const support::HttpRequest& request) const;
  Answer Get(const std::string& path,
             const HttpHeaders& headers = support::HaloServer::Admin()) const;
  Answer Post(const std::string& path, const std::string& body = "",
              const HttpHeaders& headers = support::HaloServer::Admin()) const;
};

struct Device {
  std::string id;
  std::string token;
};
// Reads the answer to an enrollment.
Device DeviceIn(const Answer& enrolled);

// The parameter is "Files", "Postgres" or "Pooler".
class Plane : public testing::TestWithParam<std::string> {
 protected:
  // Makes an empty store, and a copy of policy.yaml and halos.yaml of this folder as the policy.
  void SetUp() override;

  // These start or restart the servers. On files, b() is a().
  void Start(const std::vector<std::string>& env = {});
  void StartTwo();
  Replica StartAnother(const std::vector<std::string>& env = {});
  Replica& a() { return a_; }
  Replica& b() { return b_.server == nullptr ? a_ : b_; }

  // Paths are relative to the test's directory; the policy is in `policy/`.
  std::string PathOf(const std::string& name) const;
  std::string Write(const std::string& name, const std::string& text) const;
  void Replace(const std::string& name, const std::string& from, const std::string& to) const;

  // These go through a().
  std::string EnrollmentToken(const std::string& user = kAlice);
  Device Enroll(const std::string& user = kAlice);

  // Closes the Postgres database to the servers, and opens it again until they are ready.
  void TakeStoreAway();
  void BringStoreBack();

  std::unique_ptr<support::TestStore> store;
  // Servers get these, without the dashes; an empty value is a switch. Loopback is a trusted proxy.
  std::map<std::string, std::string> flags;
  // Becomes the file of --portal-config, unless it is empty.
  api::JsonObject portal;
  std::vector<std::string> users = {kAlice, kCarol};

 private:
  void AllowConnections(bool allow);

  Replica a_;
  Replica b_;
};

std::string StoreName(const testing::TestParamInfo<std::string>& info);
#define ON_STORES(suite, ...) \
  INSTANTIATE_TEST_SUITE_P(, suite, testing::Values(__VA_ARGS__), plane::StoreName)
#define ON_BOTH_STORES(suite) ON_STORES(suite, "Files", "Postgres")

}  // namespace plane
