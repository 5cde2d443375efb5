#include "tests/control_plane/plane.h"

#include <filesystem>

#include <boost/json/serialize.hpp>

#include "api/common/text_file.h"
#include "api/control/people/cookie.h"
#include "api/identity/base64.h"
#include "api/identity/ed25519.h"
#include "engine/base/bytes.h"
#include "engine/base/sha256.h"
#include "tests/support/openapi.h"
#include "tests/support/poll.h"
#include "tests/support/reserved_address.h"

namespace plane {
namespace {

const support::OpenApi& ServedDocument(const std::string& url) {
  static const support::OpenApi document(
      api::ParseJson(Must(support::HttpClient(url).Get("/api/v1/openapi.json")).body)
          .value.value());
  return document;
}

}  // namespace

void Must(const absl::Status& status) {
  if (!status.ok()) {
    throw std::runtime_error(status.ToString());
  }
}

bool Eventually(const std::function<bool()>& condition) {
  return support::WaitFor(condition, engine::Deadline::After(std::chrono::seconds(30)),
                          std::chrono::milliseconds(20));
}

HttpHeaders Bearer(const std::string& token) {
  return {{"Authorization", "Bearer " + token}};
}

// The server refuses a short token.
std::string OperatorToken(const std::string& user) {
  return engine::ToHex(user.find('@') == std::string::npos ? user + "@operators.example" : user);
}

HttpHeaders As(const std::string& user) {
  return Bearer(OperatorToken(user));
}

std::string SessionValue(const std::string& user, const std::vector<std::string>& groups) {
  const std::int64_t micros = engine::SystemClock().Now().micros;
  return api::SealCookie({.user = user,
                          .groups = groups,
                          .issued_nanos = micros * 1000,
                          .expires_seconds = micros / 1'000'000 + 43200},
                         kSessionKey);
}

HttpHeaders Session(const std::string& user, const std::vector<std::string>& groups) {
  return {{"Cookie", "halo_session=" + SessionValue(user, groups)}};
}

HttpHeaders From(const std::string& address, HttpHeaders headers) {
  headers.emplace_back("X-Forwarded-For", address);
  return headers;
}

std::string PrivateKeyPem(const std::string& name) {
  const std::string pkcs8 =
      *engine::FromHex("302e020100300506032b657004220420") + engine::Sha256Of(name);
  const std::string label = " PRIVATE KEY-----\n";
  return "-----BEGIN" + label + api::EncodeBase64(pkcs8) + "\n-----END" + label;
}

std::vector<std::string> ClockOffBy(const std::string& offset) {
  return {"LD_PRELOAD=/usr/$LIB/faketime/libfaketimeMT.so.1", "FAKETIME=" + offset,
          "FAKETIME_DONT_FAKE_MONOTONIC=1", "ASAN_OPTIONS=verify_asan_link_order=0"};
}

std::string Answer::At(const std::string& pointer) const {
  boost::system::error_code error;
  const api::JsonValue* value = json.find_pointer(pointer, error);
  if (value == nullptr) {
    return "<absent>";
  }
  return value->is_string() ? std::string(api::ViewOf(*value)) : api::CanonicalJson(*value);
}

int Answer::Count(const std::string& pointer) const {
  return static_cast<int>(json.at_pointer(pointer).as_array().size());
}

std::string Answer::Said() const {
  return std::to_string(status) + (status < 400 ? "" : " " + At("/error"));
}

Answer Replica::Call(const support::HttpRequest& request) const {
  Answer answer{Must(support::HttpClient(server->url()).Call(request)), {}};
  answer.json = api::ParseJson(answer.body).value.value_or(nullptr);
  const std::string path = request.path.substr(0, request.path.find('?'));
  if (path.starts_with("/api/v1/") || path.starts_with("/enroll") || path.starts_with("/auth/") ||
      path.starts_with("/oauth/")) {
    for (const std::string& wrong :
         ServedDocument(server->url())
             .CheckAnswer({request.method, path, answer.status, answer.headers, answer.body})) {
      ADD_FAILURE() << "OpenAPI: " << request.method << " " << path << " " << answer.Said() << ": "
                    << wrong;
    }
  }
  return answer;
}

Answer Replica::Get(const std::string& path, const HttpHeaders& headers) const {
  return Call({"GET", path, "", headers});
}

Answer Replica::Post(const std::string& path, const std::string& body,
                     const HttpHeaders& headers) const {
  return Call({"POST", path, body, headers});
}

Device DeviceIn(const Answer& enrolled) {
  if (enrolled.status != 200) {
    throw std::runtime_error("enrollment failed: " + enrolled.Said());
  }
  const auto after = [&yaml = enrolled.body](const std::string& mark, std::size_t size) {
    return yaml.substr(yaml.find(mark) + mark.size(), size);
  };
  return {after(", device ", 36), after("\ndeviceToken: ", 43)};
}

void Plane::SetUp() {
  store = Must(GetParam() == "Files" ? support::TestStore::OnFiles()
                                     : support::TestStore::OnPostgres(GetParam() == "Pooler"));
  for (const std::string name : {"halos.yaml", "policy.yaml"}) {
    Write("policy/" + name,
          Must(api::ReadTextFile(HALO_SOURCE_ROOT "/tests/control_plane/" + name)));
  }
  flags = {{"policy-dir", PathOf("policy")},
           {"token-file", Write("fleet-token", kFleetToken)},
           {"gateway-token-file", Write("gateway-token", kGatewayToken)},
           {"killswitch-key-file", Write("kill.pem", PrivateKeyPem("kill"))},
           {"trusted-proxy-cidrs", "127.0.0.1"}};
  const auto release_key = Must(api::Ed25519Key::FromPrivatePem(PrivateKeyPem("release")));
  static const support::ReservedAddress registry;  // Nothing listens here.
  portal = {{"baseURL", "https://halo.example.com"},
            {"registry", registry.text() + "/halos"},
            {"sessionKeyFile", Write("session-key", kSessionKey)},
            {"pubKeyFile", Write("release.pub", release_key.PublicPem())},
            {"halodURL", "https://downloads.example.com/halod-{os}-{arch}"},
            {"halodSHA256", api::JsonObject{{"linux-amd64", std::string(64, 'a')}}}};
}

Replica Plane::StartAnother(const std::vector<std::string>& env) {
  std::vector<std::string> args;
  for (const auto& [name, value] : flags) {
    args.push_back("--" + name + (value.empty() ? "" : "=" + value));
  }
  if (!portal.empty()) {
    args.push_back("--portal-config=" + Write("portal.json", boost::json::serialize(portal)));
  }
  // HaloServer completes the last line of the token file.
  std::string operators;
  for (const std::string& user : users) {
    operators += user + ":" + OperatorToken(user) + "\n";
  }
  return {Must(support::HaloServer::Start(*store, args, operators + "ops",
                                          support::Program("halo-server"), env))};
}

void Plane::Start(const std::vector<std::string>& env) {
  a_ = {};
  b_ = {};
  a_ = StartAnother(env);
}

void Plane::StartTwo() {
  Start();
  if (GetParam() != "Files") {
    b_ = StartAnother();
  }
}

std::string Plane::PathOf(const std::string& name) const {
  return store->directory().path() + "/" + name;
}

std::string Plane::Write(const std::string& name, const std::string& text) const {
  std::filesystem::create_directories(std::filesystem::path(PathOf(name)).parent_path());
  return Must(store->directory().Write(name, text));
}

void Plane::Replace(const std::string& name, const std::string& from, const std::string& to) const {
  std::string text = Must(api::ReadTextFile(PathOf(name)));
  Write(name, text.replace(text.find(from), from.size(), to));
}

std::string Plane::EnrollmentToken(const std::string& user) {
  return a().Post("/api/v1/launch/laptop", "", As(user)).At("/token");
}

Device Plane::Enroll(const std::string& user) {
  return DeviceIn(a().Post("/api/v1/enroll", R"({"token":")" + EnrollmentToken(user) + "\"}", {}));
}

void Plane::AllowConnections(bool allow) {
  Must(support::Sql(support::SharedCluster().Url("postgres"),
                    "alter database " +
                        Must(support::SqlValue(store->owner_url(), "select current_database()")) +
                        " connection limit " + (allow ? "-1" : "0")));
}

void Plane::TakeStoreAway() {
  AllowConnections(false);
  const auto none_is_left = [this] {
    return Must(support::Sql(store->owner_url(),
                             "select pg_terminate_backend(pid) from pg_stat_activity where datname "
                             "= current_database() and usename <> current_user"))
        .empty();
  };
  ASSERT_TRUE(Eventually(none_is_left));
}

void Plane::BringStoreBack() {
  AllowConnections(true);
  for (const Replica* replica : {&a(), &b()}) {
    ASSERT_TRUE(Eventually([replica] {
      return replica->Get("/readyz").status == 200 &&
             replica->Get("/api/v1/killswitch").status == 200;
    }));
  }
}

std::string StoreName(const testing::TestParamInfo<std::string>& info) {
  return info.param;
}

}  // namespace plane
