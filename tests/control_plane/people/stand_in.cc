#include "tests/control_plane/people/stand_in.h"

#include <sstream>

#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "api/identity/base64.h"
#include "engine/base/sha256.h"
#include "engine/base/text.h"
#include "tests/support/token_key.h"

namespace plane {
namespace {

constexpr char kStandInDefaults[] = R"({
  "issuer": "", "authorize": "/authorize", "token": "/token", "keys": "/keys",
  "userinfo": "/userinfo", "client": "halo", "scopes": ["openid", "profile", "email"],
  "idToken": {"email": {"email": "alice@example.com", "email_verified": true}}})";

const support::TokenKey& StandInKey() {
  static const support::TokenKey key = support::TokenKey::Make("RS256", "k1");
  return key;
}

std::string StandInField(const std::string& form, const std::string& name) {
  Answer as_redirect;
  as_redirect.headers["location"] = "?" + form;
  return RedirectParameter(as_redirect, name);
}

std::string StandInDiscoveryPath(const api::JsonValue& self) {
  const std::string issuer = api::TextAt(self, "issuer");
  return (issuer == "/" ? "" : issuer) + "/.well-known/openid-configuration";
}

// Codes and access tokens are the query of the authorization request, so nothing is kept.
api::JsonObject StandInClaims(const api::JsonValue& self, const char* where,
                              const std::string& query) {
  api::JsonObject claims{{"sub", "248289761001"}};
  const api::JsonObject& by_scope = api::MapAt(self, where);
  const bool is_form = StandInField(query, "response_mode") == "form_post";
  std::istringstream scopes(StandInField(query, "scope"));
  for (std::string scope; scopes >> scope;) {
    if (by_scope.contains(scope) && (is_form || scope != api::TextAt(self, "formOnly"))) {
      for (const auto& claim : by_scope.at(scope).as_object()) {
        claims[claim.key()] = claim.value();
      }
    }
  }
  return claims;
}

api::JsonObject StandInKeySet(const api::JsonValue& self) {
  api::JsonObject key = api::ParseJson(StandInKey().Jwk()).value.value().as_object();
  api::JsonArray keys;
  if (const api::JsonObject& other = api::MapAt(self, "otherKey"); !other.empty()) {
    api::JsonObject whole = other;
    whole.insert(key.begin(), key.end());
    keys.emplace_back(whole);
  }
  for (const auto& member : api::MapAt(self, "key")) {
    key[member.key()] = member.value();
    if (member.value().is_null()) {
      key.erase(member.key());
    }
  }
  keys.emplace_back(key);
  return {{"keys", keys}};
}

}  // namespace

ProviderStandIn::ProviderStandIn(const std::string& description,
                                 std::shared_ptr<const api::TlsContext> tls) {
  StandInKey();  // On a busy machine, making it takes longer than Halo waits for an answer.
  Change(kStandInDefaults);
  Change(description);
  const api::JsonValue self = Described();
  const auto serve = [this](const api::RequestPtr& request, api::Responder responder) {
    responder.Answer(Serve(*request));
  };
  for (const std::string& path : {StandInDiscoveryPath(self), api::TextAt(self, "keys"),
                                  api::TextAt(self, "userinfo"), std::string("/moved")}) {
    router_.Handle(api::Method::kGet, path, serve);
  }
  router_.Handle(api::Method::kPost, api::TextAt(self, "token"), serve);
  origin_ = tls == nullptr ? "http://" : "https://";
  origin_ += Must(transport_.Listen("127.0.0.1:0", router_, std::move(tls)));
  transport_.Start();
}

void ProviderStandIn::Change(const std::string& json) {
  const api::JsonValue changes = api::ParseJson(json).value.value();
  engine::MutexLock lock(mutex_);
  for (const auto& member : changes.as_object()) {
    described_[member.key()] = member.value();
  }
}

api::JsonValue ProviderStandIn::Described() const {
  engine::MutexLock lock(mutex_);
  return described_;
}

std::string ProviderStandIn::Authorize(const Answer& redirect) const {
  const api::JsonValue self = Described();
  const std::string url = redirect.Header("location");
  EXPECT_THAT(url, testing::StartsWith(origin_ + api::TextAt(self, "authorize") + "?"));
  EXPECT_EQ(RedirectParameter(redirect, "client_id"), api::TextAt(self, "client"));
  const std::string state = "state=" + RedirectParameter(redirect, "state");
  const auto accepted =
      api::NamesAt(self, self.as_object().contains("accepts") ? "accepts" : "scopes");
  std::istringstream scopes(RedirectParameter(redirect, "scope"));
  for (std::string scope; scopes >> scope;) {
    if (std::ranges::find(accepted, scope) == accepted.end()) {
      return state + "&error=invalid_scope&error_description=Invalid+scopes";
    }
  }
  return state + "&code=" + api::EncodeBase64Url(url.substr(url.find('?') + 1));
}

api::Response ProviderStandIn::Tokens(const api::JsonValue& self,
                                      const api::Request& request) const {
  const std::string form(request.body());
  const std::string client = api::TextAt(self, "client");
  const bool is_basic =
      request.Header("Authorization") ==
      "Basic " + api::EncodeBase64(client + ":" + api::QueryEscape(kStandInSecret));
  const bool is_post = StandInField(form, "client_id") == client &&
                       StandInField(form, "client_secret") == kStandInSecret;
  const std::string way = api::TextAt(self, "auth");
  if (is_basic == is_post || way == (is_basic ? "post" : "basic")) {
    return api::JsonResponse(401, R"({"error":"invalid_client"})");
  }
  const std::string code = StandInField(form, "code");
  const std::string query = api::DecodeBase64Url(code).value_or("");
  if (StandInField(query, "redirect_uri") != StandInField(form, "redirect_uri") ||
      StandInField(query, "code_challenge") !=
          api::EncodeBase64Url(engine::Sha256Of(StandInField(form, "code_verifier")))) {
    return api::JsonResponse(400, R"({"error":"invalid_grant"})");
  }
  api::JsonObject claims = StandInClaims(self, "idToken", query);
  claims.insert({{"iss", origin_ + api::TextAt(self, "issuer")},
                 {"aud", client},
                 {"exp", 4102444800},
                 {"nonce", StandInField(query, "nonce")}});
  const api::JsonObject tokens{{"token_type", "Bearer"},
                               {"access_token", "!*" + code},
                               {"id_token", StandInKey().Token(api::CanonicalJson(claims))}};
  return api::JsonResponse(200, api::CanonicalJson(tokens));
}

api::Response ProviderStandIn::Serve(const api::Request& request) const {
  const api::JsonValue self = Described();
  const std::string path(request.path());
  const std::string authorization(request.Header("Authorization").value_or(""));
  const auto json = [](const api::JsonValue& value, int status = 200) {
    return api::JsonResponse(status, api::CanonicalJson(value));
  };
  if (const api::JsonValue* fault = api::MapAt(self, "faults").if_contains(path)) {
    return json(api::ValueAt(*fault, "body"), static_cast<int>(api::NumberAt(*fault, "status")));
  }
  if (request.method() == api::Method::kPost) {
    return Tokens(self, request);
  }
  if (path == api::TextAt(self, "userinfo")) {
    const auto query = authorization.starts_with("Bearer !*")
                           ? api::DecodeBase64Url(authorization.substr(9))
                           : std::nullopt;
    return query ? json(StandInClaims(self, "userInfo", *query)) : json(nullptr, 401);
  }
  if (const std::string bearer = api::TextAt(self, "bearer");
      !bearer.empty() && authorization != "Bearer " + bearer) {
    return json(nullptr, 401);
  }
  if (path == StandInDiscoveryPath(self)) {
    const auto url = [&](const char* name) { return origin_ + api::TextAt(self, name); };
    return json(api::JsonObject{{"issuer", url("issuer")},
                                {"authorization_endpoint", url("authorize")},
                                {"token_endpoint", url("token")},
                                {"jwks_uri", url("keys")},
                                {"userinfo_endpoint", url("userinfo")},
                                {"scopes_supported", api::ValueAt(self, "scopes")}});
  }
  return path == api::TextAt(self, "keys") ? json(StandInKeySet(self)) : json(nullptr, 404);
}

// It calls curl, because support::HttpClient keeps only the last of several cookies.
Answer LoginBrowser::Visit(const std::string& path, const std::string& form) {
  EXPECT_THAT(path, testing::StartsWith(base + "/"));
  std::vector<std::string> sent;
  for (const Kept& cookie : cookies) {
    if (form.empty() && path.starts_with(cookie.path)) {
      sent.push_back(cookie.name + "=" + cookie.value);
    }
  }
  std::vector<std::string> curl = {"curl", "-sig", "--noproxy", "*", "-H", "Accept: " + accept};
  curl.insert(curl.end(), {"-H", "Cookie: " + api::JoinTexts(sent, "; "),
                           server.server->url() + path.substr(base.size())});
  if (!form.empty()) {
    curl.insert(curl.end(), {"-H", "Origin: https://provider.example.com", "-d", form});
  }
  const std::string out =
      Must(support::RunProcess({curl}, engine::Deadline::After(std::chrono::minutes(1)))).out;
  Answer answer;
  answer.status = std::stoi(out.substr(out.find(' ')));
  answer.body = out.substr(out.find("\r\n\r\n") + 4);
  answer.json = api::ParseJson(answer.body).value.value_or(nullptr);
  std::istringstream head(out);
  for (std::string line; std::getline(head, line) && line != "\r";) {
    const auto between = [&line](const std::string& from, char to) {
      const std::size_t start = line.find(from) + from.size();
      return line.substr(start, line.find(to, start) - start);
    };
    const std::string name = engine::LowerCase(line.substr(0, line.find(':')));
    answer.headers[name] = between(": ", '\r');
    if (name == "set-cookie") {
      const Kept cookie{between(": ", '='), between("=", ';'), between("; Path=", ';')};
      std::erase_if(cookies, [&cookie](const Kept& old) {
        return old.name == cookie.name && old.path == cookie.path;
      });
      if (!cookie.value.empty()) {
        cookies.push_back(cookie);
      }
    }
  }
  return answer;
}

Answer LoginBrowser::Finish(const ProviderStandIn& provider, Answer redirect) {
  for (int i = 0; i < 3 && redirect.Header("location").starts_with(provider.origin()); ++i) {
    const std::string callback = base + "/auth/callback";
    const std::string parameters = provider.Authorize(redirect);
    redirect = RedirectParameter(redirect, "response_mode") == "form_post"
                   ? Visit(Visit(callback, parameters).Header("location"))
                   : Visit((callback + "?").append(parameters));
  }
  return redirect;
}

std::string LoginBrowser::LogIn(const ProviderStandIn& provider) {
  cookies.clear();
  const Answer done = Finish(provider, Begin());
  return done.Header("location") == base + "/" ? Who() : done.Said();
}

std::string LoginBrowser::Who() {
  const Answer me = Visit(base + "/api/v1/me");
  return me.status == 200 ? me.At("/id") + " " + me.At("/roles") : me.Said();
}

void StandInPlane::SetUp() {
  Plane::SetUp();
  portal["oidcClientSecretFile"] = Write("client-secret", kStandInSecret);
}

void StandInPlane::SetIdentity(const std::string& identity) const {
  Write("policy/halos.yaml", "kind: Halos\norg: acme\n" + identity + "\n");
}

std::string StandInPlane::LogLine(const std::string& text) {
  return Must(a().server->process().WaitForErrorLine(
      text, engine::Deadline::After(std::chrono::seconds(20))));
}

}  // namespace plane
