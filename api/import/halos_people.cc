// Reads Halos' access requests and service tokens, and its revocations of sessions and credentials.

#include "api/control/service_tokens/token.h"
#include "api/identity/base64.h"
#include "api/identity/user_id.h"
#include "api/import/halos_files.h"
#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "projections/people/credentials.h"
#include "projections/people/requests.h"
#include "projections/people/sessions.h"
#include "schemas/service_token.h"

namespace api::importing {
namespace {

projections::Revocation HalosRevocationIn(const JsonFields& line) {
  constexpr std::int64_t kYear9999 = 253'370'764'800;
  const std::string kind = line.Text("Kind");
  const std::string key = line.RequiredText("Key");
  // A revocation holds even if the note about it cannot be read.
  const JsonFields note(DecodeBase64(line.Text("Record")).value_or(""));
  const std::int64_t seconds = line.Integer("Epoch");
  if ((kind != "jti" && kind != "subject") || seconds < 0 || seconds > kYear9999) {
    line.Fail("Kind or Epoch is invalid");
    return {};
  }
  return {kind == "jti" ? projections::kRevokedJti + key
                        : projections::kRevokedSubject + CanonicalUser(key),
          {seconds * 1'000'000},
          note.Time("at").value_or(engine::Timestamp()),
          note.Text("by"),
          note.Text("reason")};
}

ServiceToken HalosServiceTokenIn(const JsonFields& line) {
  // A revocation holds even if the record cannot be read.
  auto token = ServiceToken::OfRecord(JsonFields(DecodeBase64(line.Text("Record")).value_or("")));
  token.id = line.Text("ID");
  token.hash = engine::ToHex(DecodeBase64(line.Text("Hash")).value_or(""));
  token.expires_at = line.Time("Expires").value_or(engine::Timestamp());
  token.is_revoked = line.Bool("Revoked");
  if (!IsServiceTokenId(token.id)) {
    line.Fail("ID is not 16 hexadecimal digits");
  }
  return token;
}

}  // namespace

absl::Status ReadHalosRequests(HalosFile& file) {
  std::map<std::string, engine::RecordDraft> newest;
  std::map<std::string, std::uint64_t> void_approvals;
  const auto take = [&](const JsonFields& line) {
    JsonObject review;
    for (const char* member : {"ticket", "target", "approvals"}) {
      if (line.Has(member)) {
        review[member] = line.Value(member);
      }
    }
    // In Halo such an approval is bound to the catalog's entry, which Halos has not recorded.
    std::size_t dropped = 0;
    if (!file.keeps_all_approvals && line.Text("kind") == "mcp-server" &&
        line.Text("status") == "pending") {
      const JsonArray* approvals = review["approvals"].if_array();
      dropped = approvals == nullptr ? 0 : approvals->size();
      review.erase("approvals");
    }
    const projections::AccessRequest request{
        .id = line.RequiredText("id"),
        .user = line.RequiredText("user"),
        .canonical_user = CanonicalUser(line.Text("user")),
        .kind = line.RequiredText("kind"),
        .item = line.RequiredText("item"),
        .justification = line.Text("justification"),
        .ring = line.Text("ring"),
        .status = line.RequiredText("status"),
        .created_at = line.Time("createdAt").value_or(engine::Timestamp()),
        .decided_by = line.Text("decidedBy"),
        .decided_at = line.Time("decidedAt").value_or(engine::Timestamp()),
        .pr_url = line.Text("prURL"),
        .note = line.Text("note"),
        .review = review.empty() ? "" : CanonicalJson(review)};
    if (engine::Footprint unused; line.fault().empty()) {
      newest[request.id] = projections::Requests().Draft(request, unused);
      void_approvals[request.id] = dropped;
    }
    return absl::OkStatus();
  };
  ASSIGN_OR_RETURN(const auto removed, file.ReadLinesAndRemovals(take));
  for (const std::string& id : removed) {
    newest.erase(id);
  }
  for (auto& [id, draft] : newest) {
    file.void_approvals += void_approvals[id];
    RETURN_IF_ERROR(file.journal.Add(std::move(draft)));
  }
  return absl::OkStatus();
}

absl::Status ReadHalosSessions(HalosFile& file) {
  std::map<std::string, std::int64_t> epochs;
  RETURN_IF_ERROR(file.ReadLines([&epochs](const JsonFields& line) {
    const std::string user = CanonicalUser(line.Text("user"));
    const std::int64_t nanos = line.Integer("at");
    if (user.empty() || nanos <= 0) {
      line.Fail("user or at is missing");
    } else if (GUARD("import.highest-epoch", nanos > epochs[user])) {
      epochs[user] = nanos;
    }
    return absl::OkStatus();
  }));
  for (const auto& [user, nanos] : epochs) {
    flatbuffers::FlatBufferBuilder body;
    const auto id = body.CreateString(user);
    const auto table = schemas::CreateSessionRevocation(
        body, id, /*generation=*/1, nanos, nanos / 1000, body.CreateString(kImportActor));
    RETURN_IF_ERROR(file.journal.Add({.stream = schemas::kSessionRevocationsStream,
                                      .key = user,
                                      .payload = schemas::Encode(body, table)}));
  }
  return absl::OkStatus();
}

absl::Status ReadHalosRevocations(HalosFile& file) {
  std::map<std::string, std::pair<projections::Revocation, engine::Timestamp>> merged;
  RETURN_IF_ERROR(file.ReadLines([&merged](const JsonFields& line) {
    const projections::Revocation next = HalosRevocationIn(line);
    const auto next_expiry = line.Time("Expires").value_or(next.Expiry());
    if (line.fault().empty()) {
      auto& [known, expiry] = merged[next.key];
      known = next.epoch >= known.epoch ? next : known;
      expiry = std::max(expiry, next_expiry);
    }
    return absl::OkStatus();
  }));
  file.copied = merged.size();
  for (const auto& [key, entry] : merged) {
    const auto& [revocation, expiry] = entry;
    flatbuffers::FlatBufferBuilder body;
    const auto id = body.CreateString(key);
    const auto by = body.CreateString(revocation.by);
    const auto table = schemas::CreateCredentialRevocation(
        body, id, expiry.micros, revocation.epoch.micros, revocation.at.micros, by,
        body.CreateString(revocation.reason));
    RETURN_IF_ERROR(file.journal.Add({.stream = schemas::kCredentialsStream,
                                      .key = key,
                                      .payload = schemas::Encode(body, table)}));
  }
  return absl::OkStatus();
}

absl::Status ReadHalosServiceTokens(HalosFile& file) {
  std::map<std::string, ServiceToken> tokens;
  RETURN_IF_ERROR(file.ReadLines([&tokens](const JsonFields& line) {
    const ServiceToken next = HalosServiceTokenIn(line);
    if (line.fault().empty() && GUARD("import.token-revoked", !tokens[next.id].is_revoked)) {
      tokens[next.id] = next;
    }
    return absl::OkStatus();
  }));
  file.copied = tokens.size();
  for (const auto& [id, token] : tokens) {
    RETURN_IF_ERROR(file.journal.AddDocument(schemas::kDocumentsStream,
                                             {schemas::kServiceTokenKind, id}, token.Encode()));
  }
  return absl::OkStatus();
}

}  // namespace api::importing
