#include "api/control/service_tokens/token.h"

#include <algorithm>

#include "api/access/service_account.h"
#include "api/common/json_path.h"
#include "api/identity/secrets.h"
#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "projections/documents.h"
#include "schemas/service_token.h"

namespace api {
namespace {

constexpr std::size_t kServiceTokenIdDigits = 16;
constexpr std::size_t kServiceTokenDigits = 80;

bool HasLowerHexDigits(std::string_view text, std::size_t count) {
  return text.size() == count && std::ranges::all_of(text, [](char c) {
           return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');
         });
}

// Returns the members that a record and a row have in common.
JsonObject ServiceTokenFacts(const ServiceToken& token) {
  JsonObject facts{{"name", token.name},
                   {"role", token.grant.role},
                   {"createdBy", token.created_by},
                   {"createdAt", engine::FormatTimestamp(token.created_at)}};
  const auto add_if_set = [&facts](const char* member, const std::string& text) {
    if (!text.empty()) {
      facts[member] = text;
    }
  };
  add_if_set("description", token.description);
  add_if_set("owner", token.owner);
  add_if_set("revokedBy", token.revoked_by);
  add_if_set("revokedAt", token.revoked_at ? engine::FormatTimestamp(*token.revoked_at) : "");
  add_if_set("revokeReason", token.revoke_reason);
  return facts;
}

}  // namespace

std::string NewServiceTokenText() {
  return std::string(kServiceTokenPrefix) + engine::ToHex(RandomBytes(kServiceTokenDigits / 2));
}

bool IsServiceTokenId(std::string_view text) {
  return HasLowerHexDigits(text, kServiceTokenIdDigits);
}

std::string ServiceTokenIdIn(std::string_view text) {
  const std::size_t start = kServiceTokenPrefix.size();
  return text.starts_with(kServiceTokenPrefix) &&
                 HasLowerHexDigits(text.substr(start), kServiceTokenDigits)
             ? std::string(text.substr(start, kServiceTokenIdDigits))
             : "";
}

ServiceTokenFault ServiceToken::FaultAt(engine::Timestamp now) const {
  if (GUARD_AGAINST("service-token.revoked", is_revoked)) {
    return {"revoked", "the service token is revoked"};
  }
  if (!GUARD("service-token.expired", now < expires_at)) {
    return {"expired", "the service token has expired"};
  }
  if (!GUARD("service-token.imported-scope", scope.empty() && is_grant_known)) {
    return {"scope", "the service token has a scope or role that Halo cannot enforce; replace it"};
  }
  return {};
}

ServiceToken ServiceToken::OfRecord(const JsonFields& record) {
  ServiceToken token;
  token.name = record.RequiredText("name");
  record.Member("scope", boost::json::kind::object);
  token.scope = MapAt(record.Value("scope"), "");
  token.creator_scope = MapAt(record.Value("creatorScope"), "");
  token.description = record.Text("description");
  token.owner = record.Text("owner");
  token.created_by = record.Text("createdBy");
  token.created_at = record.Time("createdAt").value_or(engine::Timestamp());
  token.revoked_by = record.Text("revokedBy");
  token.revoked_at = record.Time("revokedAt");
  token.revoke_reason = record.Text("revokeReason");
  // A token with a scope has its role in `scopedRole`, and any other token in `role`.
  const std::string global_role = record.Text("role");
  const std::string scoped_role = record.Text("scopedRole");
  if (record.fault().empty() && (global_role.empty() || scoped_role.empty())) {
    token.grant.role = token.scope.empty() ? global_role : scoped_role;
    token.is_grant_known = token.grant.is_for_control_plane();
  }
  if (record.Has("grant")) {
    const auto grant = Grant::Parse(MapAt(record.Value("grant"), ""));
    token.is_grant_known = grant.ok() && record.fault().empty();
    // Record would otherwise write the role of a faulty token without its limits.
    token.grant = token.is_grant_known ? *grant : Grant();
  }
  return token;
}

JsonObject ServiceToken::Record() const {
  JsonObject record = ServiceTokenFacts(*this);
  if (!scope.empty()) {
    record["role"] = "";
    record["scopedRole"] = grant.role;
    record["scope"] = scope;
  } else if (is_grant_known && !grant.is_for_control_plane()) {
    // In the stored format, `role` always means a role without limits, so here it is empty.
    record["role"] = "";
    record["grant"] = grant.ToJson();
  }
  if (!creator_scope.empty()) {
    record["creatorScope"] = creator_scope;
  }
  return record;
}

ServiceToken ServiceToken::Decode(const std::string& id, std::string_view body) {
  const JsonFields fields(body);
  ServiceToken token = OfRecord(fields);
  token.id = id;
  token.hash = fields.Text("hash");
  token.expires_at = fields.Time("expiresAt").value_or(engine::Timestamp());
  token.is_revoked = fields.Bool("revoked");
  return token;
}

std::string ServiceToken::Encode() const {
  JsonObject body = Record();
  body["hash"] = hash;
  body["expiresAt"] = engine::FormatTimestamp(expires_at);
  body["revoked"] = is_revoked;
  return CanonicalJson(body);
}

JsonObject ServiceToken::Row(engine::Timestamp now) const {
  JsonObject row = ServiceTokenFacts(*this);
  for (const auto& member : grant.ToJson()) {
    row[member.key()] = member.value();
  }
  row["id"] = id;
  row["principal"] = Principal();
  row["scope"] = scope;
  row["expiresAt"] = engine::FormatTimestamp(expires_at);
  row["expired"] = now >= expires_at;
  row["revoked"] = is_revoked;
  return row;
}

std::string ServiceToken::Principal() const {
  return kServiceAccountPrefix + name + ":" + id;
}

engine::Timestamp ServiceToken::End() const {
  return std::min(expires_at, revoked_at.value_or(expires_at));
}

absl::StatusOr<std::optional<ServiceToken>> FindServiceToken(const engine::View& view,
                                                             const std::string& id) {
  ASSIGN_OR_RETURN(const auto* documents, engine::ImageIn<projections::Documents>(view));
  const projections::Document* document = documents->Find({schemas::kServiceTokenKind, id});
  return document == nullptr ? std::nullopt
                             : std::optional(ServiceToken::Decode(id, document->body));
}

absl::StatusOr<std::vector<ServiceToken>> ServiceTokensIn(const engine::View& view) {
  ASSIGN_OR_RETURN(const auto* documents, engine::ImageIn<projections::Documents>(view));
  const auto& rows = documents->tree<projections::ByRecordKey<projections::Document>>();
  const std::string start = engine::DocumentKey({schemas::kServiceTokenKind, ""});
  std::vector<ServiceToken> tokens;
  for (auto row = rows.LowerBound(std::string_view(start));
       row != rows.end() && row->key.starts_with(start); ++row) {
    tokens.push_back(ServiceToken::Decode(row->entry->id.name, row->entry->body));
  }
  std::ranges::stable_sort(tokens, {}, &ServiceToken::created_at);
  return tokens;
}

}  // namespace api
