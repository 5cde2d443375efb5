// The targets for tokens, cookies, cursors and database URLs. Each signs or seals its input, so
// that it gets to the parser behind that check.

#include "api/control/people/cookie.h"
#include "api/identity/base64.h"
#include "api/identity/token.h"
#include "api/identity/user_id.h"
#include "api/replica/cursor.h"
#include "api/resources/list_cursor.h"
#include "engine/base/bytes.h"
#include "engine/base/checksum.h"
#include "engine/postgres/client/address.h"
#include "tests/fuzz/target.h"

namespace fuzz {
namespace {

void CheckEncodings(std::string_view text) {
  const std::optional<std::string> url = api::DecodeBase64Url(text);
  Require(!url || api::EncodeBase64Url(*url) == text, "bytes have one form in base64url");
  const std::optional<std::string> standard = api::DecodeBase64(text);
  Require(!standard || api::EncodeBase64(*standard) == text, "bytes have one form in base64");
}

bool ReadsAsHistoryCursor(std::string_view bytes) {
  static const api::CursorSeal seal(std::string(api::Seal::kKeyBytes, 'k'));
  Require(!seal.Read(api::EncodeBase64Url(bytes)), "a cursor cannot be made without the key");
  const std::string token = seal.seal().Close("halo cursor 1", bytes);
  const std::optional<api::HistoryCursor> cursor = seal.Read(token);
  Require(!cursor || seal.Show(*cursor) == token, "a cursor of the history reads back");
  return cursor.has_value();
}

bool ReadsAsListCursor(std::string_view bytes) {
  std::string checksum;
  engine::AppendU32(static_cast<std::uint32_t>(engine::Checksum64(bytes)), checksum);
  const projections::Order order = {{projections::ResourceColumn::kName, false},
                                    {projections::ResourceColumn::kCreatedTime, true}};
  const auto place = api::DecodeListCursor(engine::ToHex(checksum.append(bytes)), order);
  Require(!place || api::DecodeListCursor(api::EncodeListCursor(order, *place), order) == place,
          "a cursor of a list reads back");
  return place.has_value();
}

}  // namespace

// The parts are a header, claims and a key set. The header is also read as a whole token.
bool Token(std::string_view input) {
  const auto [header, claims, key_set] = Parts<3>(input);
  CheckEncodings(header);
  Accepted(api::Token::Parse(header, api::EdDsa::kAccepted).status());
  const auto keys = api::KeySet::Parse(key_set, api::EdDsa::kAccepted);
  const auto token =
      api::Token::Parse(api::EncodeBase64Url(header) + "." + api::EncodeBase64Url(claims) + "." +
                            api::EncodeBase64Url(std::string(64, 's')),
                        api::EdDsa::kAccepted);
  if (!Accepted(token.status())) {
    return false;
  }
  Require(!Accepted(keys.status()) || token->CheckSignature(*keys) != api::SignatureVerdict::kGood,
          "no key accepts a made-up signature");
  if (!token->Claims()) {
    return false;
  }
  const api::JsonObject& read = *token->Claims();
  const engine::Timestamp now{1'000'000'000};
  if (api::CheckClaims(read, {"https://a.example", ""}, now) == api::ClaimVerdict::kGood) {
    Require(api::TextIn(read, "iss") == "https://a.example" && read.at("exp").is_number(),
            "good claims have the issuer and an end");
  }
  Require(api::GoodFor(read, now) >= engine::Duration::zero(), "a lifetime is not negative");
  const std::string user = api::CanonicalUser(api::TextIn(read, "sub"));
  Require(api::CanonicalUser(user) == user, "a canonical user id stays as it is");
  return true;
}

// The input is the JSON of a cookie. It is also read as a `Cookie` header.
bool Cookie(std::string_view input) {
  constexpr char kKey[] = "key";
  const engine::Timestamp now{1'000'000'000};
  api::RequestParts parts;
  parts.headers = {{"Cookie", std::string(input)}};
  const api::Request request(std::move(parts));
  Require(!api::OpenCookie(CookieIn(request, api::kSessionCookie), kKey, now),
          "a cookie cannot be made without the key");

  const std::string body = api::EncodeBase64Url(input);
  const auto cookie = api::OpenCookie(body + "." + api::CookieMac(kKey, body), kKey, now);
  if (!cookie) {
    return false;
  }
  Require(cookie->expires_seconds >= 1000, "an expired cookie does not open");
  const std::string sealed = SealCookie(*cookie, kKey);
  const auto again = api::OpenCookie(sealed, kKey, now);
  Require(again && again->user == cookie->user && again->groups == cookie->groups &&
              SealCookie(*again, kKey) == sealed,
          "a cookie reads back");
  return true;
}

// The input is the content of a cursor of either kind.
bool Cursors(std::string_view input) {
  const bool is_of_history = ReadsAsHistoryCursor(input);
  return ReadsAsListCursor(input) || is_of_history;
}

// The parts are a URL before and behind its password. Nothing connects to it.
bool PostgresUrl(std::string_view input) {
  // The fuzzer cannot copy a password that depends on the input into another place of the URL.
  const std::string password = "p" + engine::ToHex(engine::Checksum64(input));
  const auto [before, behind] = Parts<2>(input);
  const bool has_password = before == "postgresql://halo:" && behind.starts_with('@');
  const auto servers = engine::postgres::ParseAddress(
      has_password ? before + password + behind : before, /*insecure_tls=*/false, "halo");
  if (!Accepted(servers.status())) {
    Require(servers.status().ToString().find(password) == std::string::npos,
            "a refusal does not show the password");
    return false;
  }
  for (const engine::postgres::ServerParams& server : *servers) {
    const auto param = std::bind_front(engine::postgres::ParamOf, std::cref(server));
    const std::string host = param("hostaddr").empty() ? param("host") : param("hostaddr");
    Require(param("sslmode") == "verify-full" || engine::postgres::IsSocketPath(host) ||
                host == "localhost" || host.starts_with("127.") || host.ends_with('1'),
            "another machine is reached with verified TLS only");
    Require(engine::postgres::Describe(server).find(password) == std::string::npos,
            "a server's description does not show the password");
  }
  return true;
}

}  // namespace fuzz
