// The list of users, and what is known about one of them.

#include "api/console/handlers.h"
#include "api/control/audit/audit_page.h"
#include "api/control/devices/owners.h"
#include "api/control/devices/posture.h"
#include "api/control/requests/items.h"
#include "api/control/requests/review.h"
#include "api/control/tokens/revocations.h"
#include "api/identity/user_id.h"
#include "api/policy/group_order.h"
#include "engine/base/guard.h"
#include "projections/people/sessions.h"
#include "projections/scim/directory.h"

namespace api {
namespace {

constexpr std::size_t kLoginsShown = 50;

// The audit's index knows exact spellings only. The empty one stands for anybody's newest logins.
absl::Status WriteLoginsAfter(const ConsoleCall& call, const std::string& user,
                              engine::Timestamp after, std::chrono::microseconds ttl, bool is_known,
                              JsonWriter& json) {
  policy::NameSet spellings{"", user, std::string(call.request.PathParameter("id"))};
  for (const schemas::Device* device : call.fleet.devices->OfUser(user)) {
    spellings.insert(device->user()->str());
  }
  Store& store = call.host.store;
  ASSIGN_OR_RETURN(const engine::ViewPtr audit, store.audit().LastComplete());
  std::map<engine::Position, engine::AuditEntry, std::greater<>> logins;
  std::string damage;
  for (const std::string& spelling : spellings) {
    AuditQuery query;
    query.action = "login";
    query.actor = spelling.empty() ? std::nullopt : std::optional(spelling);
    query.limit = spelling.empty() ? 500 : kLoginsShown;
    ASSIGN_OR_RETURN(const AuditPage page, ReadAuditPage(query, *audit->Find(schemas::kAuditStream),
                                                         store.journal(), call.request.deadline()));
    damage = damage.empty() ? page.verify_error : damage;
    for (const engine::Payload& payload : page.entries) {
      ASSIGN_OR_RETURN(const engine::AuditEntry entry, engine::DecodeAuditEntry(payload.view()));
      const bool is_own = CanonicalUser(entry.what.actor) == user;
      is_known = is_known || is_own;
      if (entry.time > after && is_own) {
        logins.emplace(entry.seq, entry);
      }
    }
  }
  while (logins.size() > kLoginsShown) {
    logins.erase(std::prev(logins.end()));
  }
  json.Key("logins").BeginArray();
  for (const auto& [seq, login] : logins) {
    json.BeginObject().Key("at").String(engine::FormatTimestamp(login.time));
    json.Key("expiresAt").String(engine::FormatTimestamp({login.time.micros + ttl.count()}));
    json.Key("ip").String(login.what.ip).EndObject();
  }
  WriteIfSet("error", damage, json.EndArray());
  if (is_known || damage.empty()) {
    json.Key("known").Bool(is_known);
  }
  return absl::OkStatus();
}

// A stream that is damaged may have the user.
bool MayHaveRecordsOf(const ConsoleCall& call, const std::string& user) {
  const auto directory = engine::ImageIn<projections::Directory>(call.view);
  const auto requests = engine::ImageIn<projections::Requests>(call.view);
  return !directory.ok() || !requests.ok() || !call.fleet.devices->OfUser(user).empty() ||
         (*directory)->FindUser(user, projections::DirectoryField::kCanonicalName) != nullptr ||
         !(*requests)->NewestFirst(user).empty();
}

absl::Status WriteUserSessions(const ConsoleCall& call, const std::string& user,
                               std::chrono::microseconds ttl, JsonWriter& json) {
  ASSIGN_OR_RETURN(const auto* ended, engine::ImageIn<projections::SessionRevocations>(call.view));
  engine::Timestamp after{call.now.micros - ttl.count()};
  json.BeginObject();
  if (const auto* last = ended->Lookup<projections::SessionRevocationTable>(user)) {
    after = std::max(after, {last->table().at()});
    json.Key("revokedAt").String(engine::FormatTimestamp({last->table().at()}));
    json.Key("revokedBy").String(schemas::Text(last->table().by()));
  }
  RETURN_IF_ERROR(WriteLoginsAfter(call, user, after, ttl, MayHaveRecordsOf(call, user), json));
  json.EndObject();
  return absl::OkStatus();
}

// The member is missing if the directory lacks the user, or is damaged: a user must stay revocable.
void WriteDirectoryEntryOfUser(const ConsoleCall& call, const std::string& user, JsonWriter& json) {
  const auto directory = engine::ImageIn<projections::Directory>(call.view);
  if (!directory.ok()) {
    return;
  }
  if (const auto* known =
          (*directory)->FindUser(user, projections::DirectoryField::kCanonicalName)) {
    json.Key("directory").BeginObject().Key("active").Bool(known->active());
    const policy::Names groups = (*directory)->GroupNamesOf(schemas::Text(known->id()));
    WriteTexts("groups", policy::NamedGroupsFirst(&call.policy, groups), json);
    json.EndObject();
  }
}

}  // namespace

absl::Status WriteUserList(const ConsoleCall& call, JsonWriter& json) {
  Listing listing(call.request, {"id", "ring", "devices", "lastSeen"});
  const auto wanted_ring = listing.Filter("ring");
  RETURN_IF_ERROR(listing.status());
  const std::string_view sort = listing.sort();
  const bool needs_ring = wanted_ring || listing.has_words() || sort == "ring";
  const auto owners = OwnersOfDevices(call.fleet.devices->All(), call.fleet, call.now);
  for (std::size_t i = 0; i < owners.size(); ++i) {
    const DeviceOwner& owner = owners[i];
    const std::string_view ring = needs_ring ? owner.RingIn(call.policy) : "";
    if (wanted_ring.value_or(ring) == ring && listing.Matches({owner.id(), ring})) {
      const std::int64_t number = sort == "devices"    ? owner.live_devices
                                  : sort == "lastSeen" ? owner.LastSeen(call.fleet).micros
                                                       : 0;
      listing.Add({number, sort == "ring" ? ring : "", owner.id(), i});
    }
  }
  json.Key("users").BeginArray();
  for (const Listing::Row& row : listing.TakePage()) {
    const DeviceOwner& owner = owners[row.index];
    json.BeginObject().Key("id").String(owner.id());
    json.Key("ring").String(owner.RingIn(call.policy)).Key("devices").Int(owner.live_devices);
    json.Key("lastSeen").String(engine::FormatTimestamp(owner.LastSeen(call.fleet))).EndObject();
  }
  listing.WritePlace(json.EndArray());
  return absl::OkStatus();
}

absl::Status WriteUserDetail(std::chrono::seconds session_ttl, const ConsoleCall& call,
                             JsonWriter& json) {
  const Caller& caller = call.admitted.caller;
  const std::string user = CanonicalUser(call.request.PathParameter("id"));
  const auto owners = OwnersOfDevices(call.fleet.devices->OfUser(user), call.fleet, call.now);
  json.Key("id").String(user);
  // Only an enrollment records the groups on which the ring depends.
  json.Key("ring").String(owners.empty() ? "" : owners[0].RingIn(call.policy));
  const policy::Names groups = owners.empty() ? policy::Names() : owners[0].Groups();
  WriteTexts("groups", policy::NamedGroupsFirst(&call.policy, groups), json);
  WriteDirectoryEntryOfUser(call, user, json);
  WriteDevicesOfUser(call.fleet_parts, call.admitted, call.fleet, user, json);
  if (GUARD("user.requests", caller.May(Access::kApprove) || CanonicalUser(caller.actor) == user)) {
    ASSIGN_OR_RETURN(const auto* requests, engine::ImageIn<projections::Requests>(call.view));
    const RequestReviewer reviewer(&call.policy);
    json.Key("requests").BeginArray();
    for (const schemas::AccessRequest* request : requests->NewestFirst(user)) {
      WriteAccessRequest(projections::AccessRequest::From(*request), json, &reviewer);
    }
    json.EndArray();
  }
  if (GUARD("user.sessions", caller.May(Access::kAudit))) {
    RETURN_IF_ERROR(WriteUserSessions(call, user, session_ttl, json.Key("sessions")));
  }
  if (GUARD("user.revocations", caller.May(Access::kAdmin))) {
    ASSIGN_OR_RETURN(const JsonValue revocation,
                     SubjectRevocationJson(call.view, call.request.PathParameter("id")));
    json.Key("revocations").Value(JsonArray(revocation.is_null() ? 0 : 1, revocation));
  }
  return absl::OkStatus();
}

}  // namespace api
