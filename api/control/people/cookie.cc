#include "api/control/people/cookie.h"

#include <openssl/crypto.h>

#include "api/common/json_path.h"
#include "api/identity/base64.h"
#include "engine/audit/audit_text.h"
#include "engine/base/guard.h"
#include "engine/base/sha256.h"
#include "engine/base/text.h"

namespace api {
namespace {

// Halos escapes texts in cookies as it does in the audit.
void WriteCookieText(std::string_view text, JsonWriter& json) {
  std::string quoted;
  engine::AppendAuditText(text, quoted);
  json.Raw(quoted);
}

std::string CookieJson(const Cookie& cookie) {
  std::string text;
  JsonWriter json(text);
  const auto member = [&json](const char* name, const std::string& value) {
    if (!value.empty()) {
      WriteCookieText(value, json.Key(name));
    }
  };
  json.BeginObject();
  member("s", cookie.user);
  if (!cookie.groups.empty()) {
    json.Key("g").BeginArray();
    for (const std::string& group : cookie.groups) {
      WriteCookieText(group, json);
    }
    json.EndArray();
  }
  member("st", cookie.state);
  member("n", cookie.nonce);
  member("v", cookie.verifier);
  member("i", cookie.groups_key);
  if (cookie.issued_nanos != 0) {
    json.Key("t").Int(cookie.issued_nanos);
  }
  if (cookie.last_seen_seconds != 0) {
    json.Key("l").Int(cookie.last_seen_seconds);
  }
  json.Key("e").Int(cookie.expires_seconds);
  if (cookie.generation) {
    json.Key("r").Int(*cookie.generation);
  }
  member("o", cookie.operator_mark);
  json.EndObject();
  return text;
}

}  // namespace

std::string CookieMac(std::string_view key, std::string_view text) {
  return EncodeBase64Url(engine::HmacSha256(key, text));
}

std::string SealCookie(const Cookie& cookie, std::string_view key) {
  const std::string body = EncodeBase64Url(CookieJson(cookie));
  return body + "." + CookieMac(key, body);
}

std::optional<Cookie> OpenCookie(std::string_view value, std::string_view key,
                                 engine::Timestamp now) {
  const std::size_t dot = value.find('.');
  if (GUARD_AGAINST("cookie.has-key", key.empty()) || dot == std::string_view::npos) {
    return std::nullopt;
  }
  const std::string mac = CookieMac(key, value.substr(0, dot));
  const std::string_view sent = value.substr(dot + 1);
  if (!GUARD("cookie.mac", sent.size() == mac.size() &&
                               CRYPTO_memcmp(sent.data(), mac.data(), mac.size()) == 0)) {
    return std::nullopt;
  }
  const JsonValue json =
      ParseJson(DecodeBase64Url(value.substr(0, dot)).value_or("")).value.value_or(nullptr);
  const auto text = [&json](const char* name) { return TextAt(json, name); };
  const auto number = [&json](const char* name) {
    const std::int64_t* found = ValueAt(json, name).if_int64();
    return found == nullptr ? std::nullopt : std::optional(*found);
  };
  if (!GUARD("cookie.expiry", number("e") >= now.micros / 1'000'000) || !text("b").empty()) {
    return std::nullopt;
  }
  return Cookie{.user = text("s"),
                .groups = NamesAt(json, "g"),
                .state = text("st"),
                .nonce = text("n"),
                .verifier = text("v"),
                .groups_key = text("i"),
                .issued_nanos = number("t").value_or(0),
                .last_seen_seconds = number("l").value_or(0),
                .expires_seconds = number("e").value_or(0),
                .generation = number("r"),
                .operator_mark = text("o")};
}

std::string_view CookieIn(const Request& request, std::string_view name) {
  for (const HeaderField& header : request.headers()) {
    std::string_view rest =
        EqualsIgnoreCase(header.name, "Cookie") ? header.value : std::string_view();
    while (!rest.empty()) {
      const std::size_t end = std::min(rest.find(';'), rest.size());
      const std::string_view pair = engine::Trim(rest.substr(0, end));
      if (pair.starts_with(name) && pair.substr(name.size()).starts_with('=')) {
        return pair.substr(name.size() + 1);
      }
      rest.remove_prefix(std::min(end + 1, rest.size()));
    }
  }
  return {};
}

}  // namespace api
