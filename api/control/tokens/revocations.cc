#include "api/control/tokens/revocations.h"

#include <re2/re2.h>

#include "api/common/json_fields.h"
#include "api/common/quoting.h"
#include "api/control/shared/gateway_gate.h"
#include "api/control/shared/provisioning.h"
#include "api/control/tokens/subjects.h"
#include "api/dispatch/commit.h"
#include "api/identity/user_id.h"
#include "api/policy/group_order.h"
#include "api/policy/policy.h"
#include "engine/base/guard.h"
#include "engine/base/text.h"
#include "engine/base/utf8.h"
#include "projections/people/credentials.h"
#include "projections/people/sessions.h"
#include "projections/scim/directory.h"

namespace api {
namespace {

using projections::Credentials;
using projections::kRevokedJti;
using projections::kRevokedSubject;
using projections::Revocation;

const char* RevocationKind(std::string_view key) {
  return key.starts_with(kRevokedJti) ? "jti" : "subject";
}

std::string RevocationTarget(std::string_view key) {
  const std::string_view prefix = key.starts_with(kRevokedJti) ? kRevokedJti : kRevokedSubject;
  return std::string(key.substr(prefix.size()));
}

std::string RevocationText(const Revocation& revocation) {
  std::string text;
  JsonWriter json(text);
  json.BeginObject().Key(RevocationKind(revocation.key));
  json.String(RevocationTarget(CanonicalRevocationKey(revocation.key)));
  if (revocation.key.starts_with(kRevokedSubject)) {
    json.Key("revokedBefore").String(FormatTimestamp(revocation.epoch));
  }
  json.Key("expires").String(FormatTimestamp(revocation.Expiry()));
  json.Key("by").String(revocation.by).Key("reason").String(revocation.reason);
  json.Key("at").String(FormatTimestamp(revocation.at)).EndObject();
  return text;
}

// A stamp has the store's clock, so a replica that runs ahead drops no revocation early.
engine::Timestamp ClockOfView(const engine::View& view) {
  return GUARD("revocation.store-clock", !view.stamp) ? engine::SystemClock().Now()
                                                      : view.stamp->at;
}

absl::StatusOr<Decision> DecideCredentialRevocation(const std::string& key,
                                                    const std::string& reason, const Call& call,
                                                    const engine::DecideContext& context) {
  ASSIGN_OR_RETURN(const auto* credentials, engine::ImageIn<Credentials>(context.view));
  const std::string target = RevocationTarget(key);
  Revocation revocation{key, {}, context.clock, call.caller.actor, reason};
  engine::Proposal proposal;
  if (target.starts_with("agent:") || target.starts_with("workload:")) {
    revocation.epoch = {context.clock.micros + 60'000'000};
  } else if (key.starts_with(kRevokedSubject)) {
    ASSIGN_OR_RETURN(const auto* sessions,
                     engine::ImageIn<projections::SessionRevocations>(context.view));
    revocation.epoch = {sessions->Of(target).NextNanos(context.clock) / 1000};
    proposal.records.push_back(DraftSessionsEnd(*sessions, target, call.caller.actor, context));
  }
  auto record = DraftCredentialRevocation(*credentials, revocation, context);
  if (!record) {
    return Decision{ControlError(409, "10000 revocations are live; try again when one has lapsed")};
  }
  proposal.records.push_back(*std::move(record));
  proposal.audit = AuditDraftOf(call, "credential.revoke", target,
                                {{"kind", RevocationKind(key)},
                                 {"reason", reason},
                                 {"expires", FormatTimestamp(revocation.Expiry())}});
  if (key.starts_with(kRevokedSubject)) {
    proposal.audit->details["revokedBefore"] = FormatTimestamp(revocation.epoch);
  }
  return Decision{.response = JsonResponse(200, RevocationText(revocation)),
                  .proposal = std::move(proposal),
                  .outlives_audit = true};
}

// Returns null for a valid subject.
const char* FaultOfSubject(const std::string& subject) {
  static const RE2 visible(R"([^\pZ\p{Cc}]+)");
  if (subject.size() > 256 || !RE2::FullMatch(subject, visible)) {
    return "subject must have 1 to 256 bytes, without spaces or control characters";
  }
  const std::string lower = engine::LowerCase(subject);
  if (lower.starts_with("agent:") && !policy::IsValidName(subject.substr(6))) {
    return "subject must have a valid name after agent:";
  }
  return lower == "workload:" ? "subject must have a name after workload:" : nullptr;
}

Prepared PrepareCredentialRevocation(const Call& call) {
  const auto body = JsonFields::OfBody(call.request->body(), 16384);
  const std::string jti = body.Text("jti");
  const std::string subject = body.Text("subject");
  const std::string reason(engine::Trim(body.Text("reason"), " \t\r\n"));
  if (!body.fault().empty()) {
    return ControlError(400, body.Refusal());
  }
  if (jti.empty() == subject.empty()) {
    return ControlError(400, "exactly one of jti and subject is required");
  }
  if (reason.empty() || engine::CountCharacters(reason) > 1000) {
    return ControlError(400, "reason required (<=1000 chars)");
  }
  if (subject.empty() && (jti.size() > 128 || !IsWordWith(jti, "_-"))) {
    return ControlError(400, "jti must have 1 to 128 characters of A-Za-z0-9_-");
  }
  if (const char* fault = jti.empty() ? FaultOfSubject(subject) : nullptr) {
    return ControlError(400, fault);
  }
  const std::string key =
      jti.empty() ? CanonicalRevocationKey(kRevokedSubject + subject) : kRevokedJti + jti;
  return std::bind_front(DecideCredentialRevocation, key, reason);
}

ReadAnswer ListRevocations(const Call& /*call*/, const ProvenView& view) {
  return LongRead([view](const std::function<bool()>& /*gone*/) {
    const auto credentials = view.Get<Credentials>();
    if (!credentials.ok()) {
      return StateUnavailable();
    }
    std::string text;
    JsonWriter json(text);
    json.BeginObject().Key("revocations").BeginArray();
    for (const auto& [key, stored] : LiveRevocations(**credentials, ClockOfView(*view.ptr()))) {
      json.Raw(RevocationText(Revocation::From(*stored)));
    }
    json.EndArray().EndObject();
    return JsonResponse(200, std::move(text));
  });
}

Response DirectoryWithoutStore(GatewayGate& gate) {
  gate.CountLookup("revocations", "error");
  return StateUnavailable();
}

// A gateway repeats the groups in each usage record, so it gets a group's id only if the policy
// names it.
void DropUnnamedGroupIds(const Call& call, const ProvenView& view,
                         std::vector<std::string>& groups) {
  const auto directory = view.Get<projections::Directory>();
  std::erase_if(groups, [&](const std::string& group) {
    return directory.ok() &&
           (*directory)->FindGroup(group, projections::DirectoryField::kName) == nullptr &&
           (call.policy.good == nullptr || !call.policy.good->groups.contains(group));
  });
}

// A gateway never forgets an "inactive", so a directory that cannot be read is a 503.
Response ShowGatewaySubject(GatewayGate& gate, const Call& call, const ProvenView& view) {
  const Request& request = *call.request;
  const std::optional<std::string_view> subject = QueryValue(request, "subject");
  if (!subject) {
    return ControlError(400, "subject required");
  }
  // Gateways get the directory's own answer, in either mode.
  constexpr Provisioning kStrict{.is_enabled = true, .is_authoritative = true};
  std::vector<std::string> groups;
  const auto is_active = request.Query("subject")->size() > 256
                             ? false
                             : kStrict.Admits(*view.ptr(), *subject, &groups);
  gate.CountLookup("directory", !is_active.ok() ? "error" : *is_active ? "active" : "inactive");
  if (!is_active.ok()) {
    return StateUnavailable();
  }
  JsonObject json{{"active", *is_active}};
  if (*is_active) {
    DropUnnamedGroupIds(call, view, groups);
    json["groups"] = JsonTexts(policy::GroupsForClients(call.policy.good.get(), std::move(groups)));
  }
  return JsonResponse(200, CanonicalJson(json));
}

Response ShowGatewayDirectory(GatewayGate& gate, Provisioning provisioning, const Call& call,
                              const ProvenView& view) {
  if (QueryValue(*call.request, "revocations") != "1") {
    return provisioning.HasDirectory(*view.ptr()) ? ShowGatewaySubject(gate, call, view)
                                                  : ControlError(404, kScimIsOff);
  }
  const auto credentials = view.Get<Credentials>();
  if (!credentials.ok()) {
    return DirectoryWithoutStore(gate);
  }
  const auto live = LiveRevocations(**credentials, ClockOfView(*view.ptr()));
  std::string text;
  JsonWriter json(text);
  json.BeginObject();
  for (const bool jtis : {true, false}) {
    json.Key(jtis ? "jtis" : "subjects").BeginObject();
    for (const auto& [key, stored] : live) {
      if (key.starts_with(kRevokedJti) == jtis) {
        json.Key(RevocationTarget(key))
            .Int((jtis ? stored->expires_at() : stored->epoch()) / 1'000'000);
      }
    }
    json.EndObject();
  }
  json.EndObject();
  gate.CountLookup("revocations", "ok");
  return JsonResponse(200, std::move(text));
}

Route GatewayDirectoryRoute(GatewayGate& gate, Provisioning provisioning) {
  constexpr char kPath[] = "/api/v1/gateway/directory";
  if (!gate.Opens("directory")) {
    return {Method::kGet, kPath, Access::kPublic,
            Immediate{[](const Call&) { return ControlError(404, "directory not configured"); }}};
  }
  return {Method::kGet, kPath, Access::kGateway,
          ProvenRead{.show = std::bind_front(ShowGatewayDirectory, std::ref(gate), provisioning),
                     .is_stamped = true,
                     .without_store = [&gate] { return DirectoryWithoutStore(gate); }},
          KnownParameters{.single = {"revocations", "subject"}}};
}

}  // namespace

absl::StatusOr<JsonValue> SubjectRevocationJson(const engine::View& view,
                                                std::string_view subject) {
  ASSIGN_OR_RETURN(const auto* credentials, engine::ImageIn<Credentials>(view));
  const auto* stored = FindRevokedSubject(*credentials, subject, ClockOfView(view));
  return stored == nullptr ? JsonValue()
                           : ParseJson(RevocationText(Revocation::From(*stored))).value.value();
}

void AddRevocationRoutes(Host& host, const SharedParts& shared) {
  host.routes.Add({
      {Method::kPost, "/api/v1/revocations", Access::kAdmin,
       Mutate{.prepare = PrepareCredentialRevocation,
              .unavailable_text = "state store unavailable"}},
      {Method::kGet, "/api/v1/revocations", Access::kAdmin,
       ProvenRead{.show = ListRevocations, .is_stamped = true, .without_store = StateUnavailable}},
      GatewayDirectoryRoute(shared.gateways, shared.provisioning),
  });
}

}  // namespace api
