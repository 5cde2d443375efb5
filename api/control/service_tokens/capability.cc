#include "api/control/service_tokens/capability.h"

#include <absl/strings/str_format.h>

#include "api/control/service_tokens/expiry.h"
#include "api/control/service_tokens/gate.h"
#include "api/control/service_tokens/route_list.h"
#include "api/control/service_tokens/token.h"
#include "api/control/shared/documents.h"
#include "api/dispatch/kind_catalog.h"
#include "api/identity/secrets.h"
#include "api/identity/user_id.h"
#include "api/policy/policy.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"
#include "engine/base/utf8.h"
#include "projections/keyed/drafts.h"
#include "schemas/service_token.h"
#include "schemas/streams.h"

namespace api {
namespace {

constexpr char kServiceTokenLease[] = "service-tokens";
constexpr std::size_t kMaxLiveServiceTokens = 1000;
constexpr std::size_t kMaxDeadServiceTokens = 1000;
constexpr std::size_t kMaxServiceTokenBodyBytes = 8192;
constexpr std::chrono::hours kShortestServiceTokenLife(1);

// Reads a duration, or whole days as in `30d`.
std::string ServiceTokenLifeText(engine::Duration life) {
  const auto minutes = std::chrono::floor<std::chrono::minutes>(life).count();
  return minutes % 1440 == 0 ? absl::StrFormat("%dd", minutes / 1440)
         : minutes % 60 == 0 ? absl::StrFormat("%dh", minutes / 60)
                             : absl::StrFormat("%dm", minutes);
}

bool IsServiceTokenNote(std::string_view text) {
  return engine::CountCharacters(text) <= 256 && std::ranges::none_of(text, [](char c) {
           return static_cast<unsigned char>(c) < 0x20 || c == 0x7F;
         });
}

struct ServiceTokenOrder {
  ServiceToken token;
  engine::Duration life = {};
};

// A misspelled dimension or kind would give a token that sees nothing.
absl::StatusOr<Grant> ReadOrderedGrant(const Host& host, const JsonFields& body) {
  JsonObject members;
  for (const char* name : {"role", "tenant", "kinds", "adapter"}) {
    if (body.Has(name)) {
      members[name] = body.Value(name);
    }
  }
  // Elsewhere null counts as missing, which here would lift a limit.
  for (const std::string& written : JsonFields(body).Names()) {
    if (const std::string name = engine::LowerCase(written); name == "tenant" || name == "kinds") {
      members.emplace(name, nullptr);
    }
  }
  ASSIGN_OR_RETURN(Grant grant, Grant::Parse(members));
  RETURN_IF_ERROR(CheckDimensions(grant.tenant, host.authenticator.options().tenant));
  if (!grant.kinds.empty()) {
    host.store.main().coalescer().JoinAndWait().IgnoreError();  // The kind may be new.
  }
  const KindsPtr kinds = host.kinds.NewestNames();
  for (const std::string& kind : grant.kinds) {
    if (kinds->registry.FindKind(kind) == nullptr) {
      return absl::InvalidArgumentError(kinds->registry.DescribeUnknown(kind));
    }
  }
  return grant;
}

// The message of a failure is for the client.
absl::StatusOr<ServiceTokenOrder> ReadServiceTokenOrder(const Host& host, const Request& request,
                                                        engine::Duration max_life) {
  const auto body = JsonFields::OfBody(request.body(), kMaxServiceTokenBodyBytes);
  body.RefuseUnknown(
      {"name", "role", "ttl", "owner", "description", "scope", "tenant", "kinds", "adapter"});
  ServiceTokenOrder order;
  ServiceToken& token = order.token;
  token.name = body.Text("name");
  absl::StatusOr<Grant> grant = ReadOrderedGrant(host, body);
  token.owner = engine::Trim(body.Text("owner"), " \t\r\n");
  token.description = engine::Trim(body.Text("description"), " \t\r\n");
  const std::string ttl = body.Text("ttl");
  order.life = ttl.empty() ? max_life : ParseDaysOrDuration(ttl).value_or(engine::Duration());
  const bool has_scope = body.Has("scope");
  if (!body.fault().empty()) {
    return absl::InvalidArgumentError(body.Refusal());
  }
  if (GUARD_AGAINST("service-token.scope", has_scope)) {
    return absl::InvalidArgumentError(
        "Halo cannot enforce a scope; leave it out, or confine the token by tenant and kinds");
  }
  if (!policy::IsValidName(token.name)) {
    return absl::InvalidArgumentError(
        "name must have 1 to 63 of a-z, 0-9, '.', '_' and '-', and begin with a letter or digit");
  }
  ASSIGN_OR_RETURN(token.grant, std::move(grant));
  token.is_grant_known = true;
  if (!IsServiceTokenNote(token.owner) || !IsServiceTokenNote(token.description)) {
    return absl::InvalidArgumentError(
        "owner and description may each have 256 characters, and no control characters");
  }
  if (!GUARD("service-token.ttl",
             order.life >= kShortestServiceTokenLife && order.life <= max_life)) {
    return absl::InvalidArgumentError("ttl must be a duration from 1h to " +
                                      ServiceTokenLifeText(max_life) +
                                      ", the server's --service-token-max-ttl");
  }
  return order;
}

// Removes the tokens that ended first, so that kMaxDeadServiceTokens are left. After an import of
// many, each call removes a share.
absl::Status ForgetDeadServiceTokens(std::vector<ServiceToken> dead,
                                     const engine::DecideContext& context,
                                     const engine::InTerm& term, engine::Proposal& proposal) {
  std::ranges::stable_sort(dead, {}, &ServiceToken::End);
  for (std::size_t i = 0; i + kMaxDeadServiceTokens < dead.size() && i < kMaxDeadServiceTokens;
       ++i) {
    ASSIGN_OR_RETURN(
        const engine::Proposal removal,
        ProposeDocumentBody({schemas::kServiceTokenKind, dead[i].id}, "", context, term));
    proposal.records.push_back(removal.records.front());
  }
  return absl::OkStatus();
}

absl::StatusOr<StepDecision> DecideNewServiceToken(const Call& call, const ServiceTokenOrder& order,
                                                   const engine::DecideContext& context,
                                                   const engine::InTerm& term) {
  // A session that ended while the request waited must leave no token behind.
  context.footprint.ReadPrefix(projections::FactOf(schemas::kSessionRevocationsStream, ""));
  if (call.gate != nullptr &&
      !call.gate->StillAdmits(call, ProvenView(std::make_shared<engine::View>(context.view)))) {
    return StepDecision{Unauthorized("login required")};
  }
  ASSIGN_OR_RETURN(std::vector<ServiceToken> dead, ServiceTokensIn(context.view));
  const std::size_t live = std::erase_if(
      dead, [&context](const ServiceToken& one) { return one.IsLive(context.clock); });
  if (!GUARD("service-token.limit", live < kMaxLiveServiceTokens)) {
    return StepDecision{ControlError(
        409, absl::StrFormat("%d service tokens are active, which is the limit; revoke one first",
                             kMaxLiveServiceTokens))};
  }
  const std::string text = NewServiceTokenText();
  ServiceToken token = order.token;
  token.id = ServiceTokenIdIn(text);
  token.hash = TokenHash(text);
  token.created_by = call.caller.actor;
  token.created_at = context.clock;
  token.expires_at = {context.clock.micros + order.life.count() / 1000};
  const JsonObject answer{{"token", text}, {"serviceToken", token.Row(context.clock)}};
  StepDecision decision{JsonResponse(201, CanonicalJson(answer))};
  ASSIGN_OR_RETURN(decision.proposal, ProposeDocumentBody({schemas::kServiceTokenKind, token.id},
                                                          token.Encode(), context, term));
  RETURN_IF_ERROR(ForgetDeadServiceTokens(std::move(dead), context, term, decision.proposal));
  std::map<std::string, std::string> details{
      {"name", token.name},
      {"role", token.grant.role},
      {"principal", token.Principal()},
      {"expires", engine::FormatTimestamp(token.expires_at)}};
  if (!token.grant.is_for_control_plane()) {
    details["grant"] = token.grant.ToString();
  }
  if (!token.owner.empty()) {
    details["owner"] = token.owner;
  }
  decision.proposal.audit =
      AuditDraftOf(call, "service-token.create", token.id, std::move(details));
  return decision;
}

Response CreateServiceToken(const Host& host, engine::Duration max_life, const Call& call) {
  const auto order = ReadServiceTokenOrder(host, *call.request, max_life);
  if (!order.ok()) {
    return ControlError(400, engine::MessageOf(order.status()));
  }
  return CommitUnderLease(
      host.store, kServiceTokenLease, call,
      std::bind_front(DecideNewServiceToken, std::cref(call), std::cref(*order)),
      /*answers_secret=*/true);
}

absl::StatusOr<StepDecision> DecideServiceTokenEnd(const Call& call, const std::string& reason,
                                                   const engine::DecideContext& context,
                                                   const engine::InTerm& term) {
  const std::string id(call.request->PathParameter("id"));
  ASSIGN_OR_RETURN(std::optional<ServiceToken> token, FindServiceToken(context.view, id));
  if (!token) {
    return StepDecision{ControlError(404, "service token not found")};
  }
  StepDecision decision;
  if (!token->is_revoked) {
    token->is_revoked = true;
    token->revoked_by = call.caller.actor;
    token->revoked_at = context.clock;
    token->revoke_reason = reason;
    ASSIGN_OR_RETURN(decision.proposal, ProposeDocumentBody({schemas::kServiceTokenKind, id},
                                                            token->Encode(), context, term));
    decision.proposal.audit = AuditDraftOf(
        call, "service-token.revoke", id,
        {{"name", token->name}, {"principal", token->Principal()}, {"reason", reason}});
    decision.proposal.handling.outlives_audit = true;
  }
  decision.response = JsonResponse(200, CanonicalJson(token->Row(context.clock)));
  return decision;
}

Response RevokeServiceToken(Store& store, const Call& call) {
  if (!IsServiceTokenId(call.request->PathParameter("id"))) {
    return ControlError(400, "id must be the 16 hexadecimal digits of a service token's id");
  }
  const auto body = JsonFields::OfBody(call.request->body(), kMaxServiceTokenBodyBytes);
  const std::string reason(engine::Trim(body.Text("reason"), " \t\r\n"));
  if (!body.fault().empty()) {
    return ControlError(400, body.Refusal());
  }
  if (CanonicalUser(reason).empty() || engine::CountCharacters(reason) > 1000) {
    return ControlError(400, "reason is required, and may have 1000 characters");
  }
  return CommitUnderLease(store, kServiceTokenLease, call,
                          std::bind_front(DecideServiceTokenEnd, std::cref(call), reason));
}

ReadAnswer ListServiceTokens(const Call& call, const ProvenView& view) {
  return [call, view](const std::function<bool()>& /*gone*/) {
    const auto tokens = ServiceTokensIn(*view.ptr());
    if (!tokens.ok()) {
      return StoreFailure(*call.request, tokens.status());
    }
    const engine::Timestamp now = engine::SystemClock().Now();
    JsonObject answer;
    JsonArray& rows = answer["tokens"].emplace_array();
    for (const ServiceToken& token : *tokens) {
      rows.push_back(token.Row(now));
    }
    return JsonResponse(200, CanonicalJson(answer));
  };
}

void SampleExpiringTokens(Store& store, Samples& samples) {
  const engine::Timestamp now = engine::SystemClock().Now();
  const std::vector<ServiceToken> expiring = ExpiringServiceTokens(
      ServiceTokensIn(*store.main().Last()).value_or(std::vector<ServiceToken>()), now);
  samples.Gauge("halo_service_tokens_expiring",
                "Service tokens that end within two weeks and have no successor.", expiring.size());
  samples.Gauge("halo_service_tokens_due", "Expiring service tokens past half of their life.",
                std::ranges::count_if(expiring, [now](const ServiceToken& token) {
                  return IsDueForRenewal(token, now);
                }));
}

}  // namespace

std::vector<Flag> ServiceTokensCapability::Flags() {
  const auto set_max_ttl = [this](const std::string& text) {
    max_ttl = ParseDaysOrDuration(text).value_or(engine::Duration());
    return max_ttl >= kShortestServiceTokenLife && max_ttl <= std::chrono::days(365)
               ? absl::OkStatus()
               : absl::InvalidArgumentError("must be a duration from 1h to 365d");
  };
  return {{{"service-token-max-ttl", "", "halo.service_token_max_ttl", "DURATION",
            "the longest and the default life of a new service token; 1h to 365d (90d)"},
           set_max_ttl}};
}

void ServiceTokensCapability::Install(Host& host, const SharedParts& shared) const {
  host.admission.AddGate(host.Keep<ServiceTokenGate>(host.admission, shared));
  // Each route has its own pool, so that a revocation never waits in a queue of creations.
  const auto pool = [&host] { return &host.Keep<Workers>(1, std::size_t{64}); };
  AddRouteList(host);
  host.routes.Add({
      {Method::kGet, kServiceTokensPath, Access::kAdmin, ProvenRead{ListServiceTokens}},
      {Method::kPost, kServiceTokensPath, Access::kAdmin,
       Blocking{pool(), std::bind_front(CreateServiceToken, std::cref(host), max_ttl)}},
      {Method::kPost, "/api/v1/service-tokens/{id}/revoke", Access::kAdmin,
       Blocking{pool(), std::bind_front(RevokeServiceToken, std::ref(host.store))}},
  });
  host.metrics.emplace_back(std::bind_front(SampleExpiringTokens, std::ref(host.store)));
}

}  // namespace api
