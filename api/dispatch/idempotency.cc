#include "api/dispatch/idempotency.h"

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "api/common/byte_reader.h"
#include "api/common/json.h"
#include "api/dispatch/answer_compression.h"
#include "api/dispatch/parameters.h"
#include "api/http/problem.h"
#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/sha256.h"
#include "projections/saved_text.h"

namespace api {
namespace {

constexpr std::string_view kHeader = "Idempotency-Key";
constexpr std::string_view kContentHashHeader = "X-Halo-Request-Hash";
constexpr std::uint8_t kAnswerVersion = 1;
constexpr std::uint8_t kCompressedAnswerVersion = 2;

// With their lengths, so that no part can pass for the end of the one before it.
std::string HashOf(std::initializer_list<std::string_view> parts) {
  engine::Sha256 hash;
  for (const std::string_view part : parts) {
    std::string length;
    engine::AppendU32(static_cast<std::uint32_t>(part.size()), length);
    hash.Update(length);
    hash.Update(part);
  }
  return hash.Finish();
}

bool IsKey(std::string_view key) {
  if (key.empty() || key.size() > kMaxIdempotencyKeyBytes) {
    return false;
  }
  for (const char c : key) {
    if (c < '!' || c > '~') {
      return false;
    }
  }
  return true;
}

// Of this request's path; a trailing slash makes no difference to the router.
std::string_view PathOf(const Request& request) {
  std::string_view path = request.path();
  if (path.size() > 1 && path.ends_with('/')) {
    path.remove_suffix(1);
  }
  return path;
}

// One text for each tenant; empty where tenants are not told apart.
std::string TenantOf(const Caller& caller) {
  std::string text;
  // A scope of one tenant must keep its text, or a retry across an upgrade would run twice.
  for (const auto& part : caller.tenant.parts()) {
    if (!part.is_writable) {
      continue;
    }
    if (!text.empty()) {
      projections::AppendText("", text);
    }
    for (const auto& [key, value] : part.dims) {
      projections::AppendText(key, text);
      projections::AppendText(value, text);
    }
    for (const std::string& kind : part.kinds) {
      projections::AppendText("/" + kind, text);
    }
  }
  if (caller.is_system) {
    projections::AppendText("system", text);
  }
  return text;
}

bool IsPerson(const Caller& caller) {
  return std::ranges::count(caller.permissions, Access::kSession) > 0;
}

}  // namespace

absl::StatusOr<std::optional<engine::RetryKey>> RetryKeyOf(const Request& request,
                                                           const Caller& caller) {
  std::optional<std::string_view> key;
  for (const HeaderField& field : request.headers()) {
    if (!EqualsIgnoreCase(field.name, kHeader)) {
      continue;
    }
    if (key.has_value()) {
      return absl::InvalidArgumentError("there is more than one Idempotency-Key");
    }
    key = field.value;
  }
  if (!key.has_value()) {
    return std::optional<engine::RetryKey>();
  }
  if (!IsKey(*key)) {
    return absl::InvalidArgumentError(
        "Idempotency-Key must have 1 to 255 visible ASCII characters");
  }
  // Whoever is unknown is no operator, whatever an operator may be called.
  const std::string_view kind = caller.is_admin         ? "operator"
                                : caller.device.empty() ? "anyone"
                                                        : std::string_view(caller.device);
  const std::string tenant = GUARD("idempotency.tenant", false) ? std::string() : TenantOf(caller);
  const std::string_view actor =
      GUARD("idempotency.caller", false) ? std::string_view() : std::string_view(caller.actor);
  const auto key_for = [&](std::string_view as_kind, std::string_view as_tenant) {
    return HashOf({as_kind, actor, as_tenant, request.method_name(), PathOf(request), *key});
  };
  engine::RetryKey made{
      .key = key_for(kind, tenant),
      .request = HashOf({request.query(), request.Header("If-Match").value_or(std::string_view()),
                         request.body()})};
  // Every person gets the key that she would have as an admin. Other credentials have fixed grants.
  if (GUARD_AGAINST("idempotency.person", IsPerson(caller)) &&
      !(caller.is_admin && tenant.empty())) {
    made.former_key = std::exchange(made.key, key_for("operator", ""));
  }
  return std::optional(std::move(made));
}

std::string ContentHashOf(const Request& request, std::string* dictionary) {
  std::string tags;
  for (const std::string_view tag : HeaderItems(request, "If-Match")) {
    projections::AppendText(tag, tags);
  }
  const JsonParse json = ParseJson(request.body(), JsonNumbers::kExact);
  const std::string body = json.ok() ? CanonicalJson(*json.value) : std::string(request.body());
  if (dictionary != nullptr) {
    *dictionary = AnswerDictionary(body);
  }
  return engine::ToHex(HashOf({request.query(), tags, body}));
}

Response WithContentHash(Response response, std::string hash) {
  response.With(std::string(kContentHashHeader), std::move(hash));
  return response;
}

std::optional<std::string> TakeContentHash(Response& response) {
  if (response.headers.empty() || response.headers.back().name != kContentHashHeader) {
    return std::nullopt;
  }
  std::string hash = std::move(response.headers.back().value);
  response.headers.pop_back();
  return hash;
}

std::string EncodeAnswer(const Response& response, std::string_view dictionary) {
  const std::string compressed =
      dictionary.empty() ? "" : CompressAnswerBody(response.body, dictionary);
  const bool is_compressed = !compressed.empty() && compressed.size() < response.body.size();
  const std::string& body = is_compressed ? compressed : response.body;
  std::string bytes;
  bytes.reserve(body.size() + 256);
  engine::AppendU8(is_compressed ? kCompressedAnswerVersion : kAnswerVersion, bytes);
  engine::AppendU16(static_cast<std::uint16_t>(response.status), bytes);
  projections::AppendText(response.content_type, bytes);
  engine::AppendU16(static_cast<std::uint16_t>(response.headers.size()), bytes);
  for (const HeaderField& field : response.headers) {
    projections::AppendText(field.name, bytes);
    projections::AppendText(field.value, bytes);
  }
  projections::AppendText(body, bytes);
  return bytes;
}

std::string ErasedAnswer() {
  return EncodeAnswer(ControlError(409, kAnswerIsGone, Outcome::kDone));
}

absl::StatusOr<Response> DecodeAnswer(std::string_view bytes, std::string_view dictionary) {
  ByteReader reader(bytes);
  const std::uint8_t version = reader.U8();
  if (reader.good() && version != kAnswerVersion && version != kCompressedAnswerVersion) {
    return absl::DataLossError("the stored idempotent response has an unsupported version");
  }
  Response response;
  response.status = reader.U16();
  response.content_type = reader.Text();
  const std::uint16_t headers = reader.U16();
  for (std::uint16_t i = 0; i < headers && reader.good(); ++i) {
    std::string name = reader.Text();
    response.With(std::move(name), reader.Text());
  }
  std::optional<std::string> body =
      version == kAnswerVersion ? reader.Text() : ExpandAnswerBody(reader.Text(), dictionary);
  if (!reader.IsAtEnd() || !body) {
    return absl::DataLossError("the stored idempotent response is damaged");
  }
  response.body = *std::move(body);
  return response;
}

}  // namespace api
