// ServiceToken: all that the store knows of one token. Thread-safe; never blocks.
//
// Tokens are documents (schemas/service_token.h).

#pragma once

#include <optional>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "api/common/json_fields.h"
#include "api/identity/grant.h"
#include "engine/state/view.h"

namespace api {

// A token is this prefix, an id of 16 hexadecimal digits, and a secret of 64.
inline constexpr std::string_view kServiceTokenPrefix = "halo_sat_";

std::string NewServiceTokenText();
bool IsServiceTokenId(std::string_view text);
// Returns the id in the text of a token, or the empty text if it has another form.
std::string ServiceTokenIdIn(std::string_view text);

struct ServiceTokenFault {
  const char* reason = nullptr;  // For metrics.
  const char* text = nullptr;    // For the client; null if there is no fault.
};

struct ServiceToken {
  // Reads the members that Halos calls a token's record. A faulty record gives no role.
  static ServiceToken OfRecord(const JsonFields& record);
  JsonObject Record() const;

  // These two read and write the body of the document.
  static ServiceToken Decode(const std::string& id, std::string_view body);
  std::string Encode() const;

  // Returns the schema `ServiceToken`.
  JsonObject Row(engine::Timestamp now) const;
  std::string Principal() const;
  engine::Timestamp End() const;
  bool IsLive(engine::Timestamp now) const { return !is_revoked && now < expires_at; }
  // Says why Halo refuses the token even with the right secret.
  ServiceTokenFault FaultAt(engine::Timestamp now) const;

  std::string id;
  std::string hash;  // See TokenHash.
  engine::Timestamp expires_at;
  bool is_revoked = false;

  // The record has the rest.
  std::string name;
  Grant grant;
  bool is_grant_known = false;  // An import or a later release can store another one.
  // Only an imported token can have these. They are kept for the way back.
  JsonObject scope;
  JsonObject creator_scope;
  std::string description;
  std::string owner;
  std::string created_by;
  engine::Timestamp created_at;
  std::string revoked_by;
  std::optional<engine::Timestamp> revoked_at;
  std::string revoke_reason;
};

// Both fail if the stream of documents is not healthy. The list has the oldest token first.
absl::StatusOr<std::optional<ServiceToken>> FindServiceToken(const engine::View& view,
                                                             const std::string& id);
absl::StatusOr<std::vector<ServiceToken>> ServiceTokensIn(const engine::View& view);

}  // namespace api
