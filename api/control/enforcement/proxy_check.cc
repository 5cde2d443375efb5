// Tells a proxy whether to pass a request on: nginx's auth_request, Traefik's forwardAuth,
// Caddy's forward_auth and Envoy's ext_authz.

#include <variant>

#include "api/access/service_account.h"
#include "api/common/quoting.h"
#include "api/control/budgets/service.h"
#include "api/control/devices/posture.h"
#include "api/control/enforcement/capability.h"
#include "api/control/enforcement/proxy_groups.h"
#include "api/control/enforcement/routes.h"
#include "api/control/enforcement/variants.h"
#include "api/control/tokens/credential_groups.h"
#include "api/identity/bearer.h"
#include "api/identity/user_id.h"
#include "api/policy/assign.h"
#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/text.h"
#include "engine/base/utf8.h"

namespace api {
namespace {

constexpr char kSubjectHeader[] = "X-Halo-Subject";

bool IsRepeated(const Request& request, std::string_view name) {
  return std::ranges::count_if(request.headers(), [name](const HeaderField& field) {
           return EqualsIgnoreCase(field.name, name);
         }) > 1;
}

// The application gets the id in a header, which cannot carry every text unchanged.
bool FitsSubjectHeader(std::string_view id) {
  const auto is_control = [](unsigned char c) { return c < ' ' || c == 0x7F; };
  return engine::IsUtf8(id) && engine::CountCharacters(id) <= 256 &&
         std::ranges::none_of(id, is_control);
}

// A request that may pass unless its posture or a budget stops it.
struct Admitted {
  std::string user;  // Canonical.
  // The user with each list of groups to which an enforced budget applies.
  std::vector<Spender> spenders = {};
  bool needs_posture = false;
  Response response = {};
};

struct ProxyCheck {
  const Fleet& fleet;
  BudgetService& budgets;
  Bearers& bearers;

  ReadAnswer Show(const Call& call, const ProvenView& view) const {
    std::variant<Admitted, Response> judged = Admit(call, view);
    auto* admitted = std::get_if<Admitted>(&judged);
    if (admitted == nullptr) {
      return std::get<Response>(std::move(judged));
    }
    const bool needs_budgets = !admitted->spenders.empty();
    if (!admitted->needs_posture && !needs_budgets) {
      return Counted("allowed", std::move(admitted->response));
    }
    const auto state = FleetView::Of(view.ptr(), fleet.provisioning);
    if (!state.ok()) {
      return WithoutStore();
    }
    std::optional<Posture> posture =
        admitted->needs_posture ? PeekPosture(fleet, call, *state, admitted->user) : Posture();
    if (posture && (!posture->reason.empty() || !needs_budgets)) {
      return Finish(call, std::move(*admitted), *posture);
    }
    return LongRead([this, call, state = *state, admitted = std::move(*admitted),
                     posture](const auto& /*gone*/) {
      return Finish(call, admitted,
                    posture ? *posture : PostureOfUser(fleet, call, state, admitted.user));
    });
  }

  // A credential that Halo has issued decides. The proxy's word counts only without one.
  absl::StatusOr<Bearer> Identify(const Call& call, const engine::View& view) const {
    const Request& request = *call.request;
    const bool trusts_subject = GUARD("check.trust-subject", fleet.settings.trusts_proxy_subject);
    // Halo and the application could each take another of them.
    if (GUARD_AGAINST("check.one-identity",
                      IsRepeated(request, "Authorization") ||
                          (trusts_subject && IsRepeated(request, kSubjectHeader)))) {
      return Bearer{Bearer::Standing::kInvalid, "send Authorization and X-Halo-Subject only once"};
    }
    const std::string_view token = BearerToken(request.Header("Authorization").value_or(""));
    ASSIGN_OR_RETURN(Bearer bearer, bearers.OfToken(token, call.policy.good.get(), view));
    if (GUARD_AGAINST("check.credential-wins", bearer.standing != Bearer::Standing::kForeign)) {
      return bearer;
    }
    if (!trusts_subject) {
      return Bearer{
          .why = request.Header(kSubjectHeader).value_or("").empty()
                     ? "no user: send the token of a device, a service, a workload or an agent"
                     : "no user: X-Halo-Subject needs --gateway-trust-subject"};
    }
    const std::string_view subject = request.Header(kSubjectHeader).value_or("");
    if (subject.empty()) {
      return Bearer{.why = "no user: send a credential that Halo issued, or X-Halo-Subject"};
    }
    if (IsServiceAccount(subject)) {
      return Bearer{.why = kServiceAccountReserved};
    }
    ASSIGN_OR_RETURN(bearer, bearers.OfPerson(std::string(subject),
                                              ProxyGroups(request, call.policy.good.get()), view));
    bearer.is_named_by_proxy = true;
    return bearer;
  }

  // Notes the posture and the budgets that apply to the bearer with `groups`, and returns that
  // ring.
  const policy::Ring* Restrict(const Call& call, const Bearer& bearer, policy::Names groups,
                               Admitted& admitted) const {
    const policy::Policy& policy = *call.policy.good;
    const policy::Ring* ring = policy::RingOf(policy, bearer.user, groups);
    // Workloads and services have no devices.
    if (ring != nullptr && bearer.kind == Bearer::Kind::kPerson &&
        TextAt(ring->json, "posture") == "enforce") {
      admitted.needs_posture = true;
    }
    Spender spender{admitted.user, NamedGroups(policy, std::move(groups)),
                    ring == nullptr ? "" : ring->name};
    if (std::ranges::count(admitted.spenders, spender.groups, &Spender::groups) == 0 &&
        budgets.Enforces(call.policy.good, spender)) {
      admitted.spenders.push_back(std::move(spender));
    }
    return ring;
  }

  std::variant<Admitted, Response> Admit(const Call& call, const ProvenView& view) const {
    using enum Bearer::Standing;
    const policy::Policy* policy = call.policy.good.get();
    if (GUARD_AGAINST("check.needs-policy", call.policy.is_configured && policy == nullptr)) {
      return Counted("error", PolicyNotLoaded());
    }
    const auto kills = view.Get<projections::ProvenKillList>();
    absl::StatusOr<Bearer> bearer = Identify(call, *view.ptr());
    if (!kills.ok() || !bearer.ok()) {
      return WithoutStore();
    }
    if (bearer->standing == kRevoked || bearer->standing == kInactive) {
      return Deny(bearer->standing == kRevoked ? "revoked" : "inactive", bearer->why);
    }
    if (bearer->standing != kGood) {
      return Counted("unauthenticated", Unauthorized(bearer->why));
    }
    if (!GUARD("check.role", bearer->may_pass_proxies)) {
      return Counted("unauthenticated",
                     Unauthorized("this service token is only for Halo's resources or flags"));
    }
    if (!FitsSubjectHeader(bearer->user)) {
      return Counted(
          "unauthenticated",
          Unauthorized("the user's id must be at most 256 printable characters of UTF-8"));
    }
    Admitted admitted{CanonicalUser(bearer->user)};
    const policy::Ring* ring =
        policy == nullptr ? nullptr : Restrict(call, *bearer, bearer->groups, admitted);
    if (policy != nullptr && bearer->is_named_by_proxy) {
      auto possible =
          PossibleGroups(*call.request, *policy, admitted.user, fleet.provisioning, *view.ptr());
      if (!possible.ok()) {
        return WithoutStore();
      }
      for (policy::Names& groups : *possible) {
        Restrict(call, *bearer, std::move(groups), admitted);
      }
    }
    // Each header is sent even if it is empty, so that a proxy overwrites the client's.
    admitted.response.content_type.clear();
    admitted.response.headers.reserve(3);
    admitted.response.With(kSubjectHeader, bearer->user)
        .With("X-Halo-Ring", ring == nullptr ? "" : PercentEncode(ring->name))
        .With("X-Halo-Variants",
              policy == nullptr ? "" : VariantsText(*policy, bearer->user, ring, **kills));
    return admitted;
  }

  static std::string VariantsText(const policy::Policy& policy, std::string_view user,
                                  const policy::Ring* ring,
                                  const projections::ProvenKillList& kills) {
    std::string text;
    for (const policy::Experiment& experiment : policy.experiments) {
      if (const auto* variant = VariantServedTo(user, ring, experiment, kills).variant) {
        text += text.empty() ? "" : ",";
        text += PercentEncode(experiment.name) + "=" + PercentEncode(variant->name);
      }
    }
    return text;
  }

  // Blocks if the posture is good and a budget applies.
  Response Finish(const Call& call, Admitted admitted, const Posture& posture) const {
    if (!GUARD("check.posture-known", posture.is_known)) {
      return Counted("error", ControlError(503, posture.reason).With("Retry-After", "1"));
    }
    if (!GUARD("check.posture", posture.reason.empty())) {
      return Deny("posture", posture.reason);
    }
    for (const Spender& spender : admitted.spenders) {
      const absl::StatusOr<std::string> used_up =
          budgets.FindUsedUp(call.policy.good, spender, call.request->deadline());
      if (!used_up.ok()) {
        return WithoutStore();
      }
      if (!GUARD("check.budget", used_up->empty())) {
        return Deny("budget", "the budget " + *used_up + " is used up");
      }
    }
    return Counted("allowed", std::move(admitted.response));
  }

  Response Deny(const char* reason, std::string_view why) const {
    return Counted(reason, ControlError(403, why).With("X-Halo-Denied", reason));
  }
  Response WithoutStore() const { return Counted("error", StateUnavailable()); }
  Response Counted(const char* outcome, Response response) const {
    fleet.gateways.CountLookup("check", outcome);
    return response;
  }
};

}  // namespace

void AddProxyCheckRoute(Host& host, const Fleet& fleet, BudgetService& budgets, Bearers& bearers) {
  if (!fleet.gateways.Opens("check")) {
    const auto off = [](const Call&) {
      return ControlError(404, "the server has no --gateway-token-file");
    };
    return host.routes.Add({{kAnyMethod, kProxyCheckPath, Access::kPublic, Immediate{off}}});
  }
  const auto& check = host.Keep<ProxyCheck>(ProxyCheck{fleet, budgets, bearers});
  host.routes.Add({{kAnyMethod, kProxyCheckPath, Access::kProxy,
                    ProvenRead{.show = std::bind_front(&ProxyCheck::Show, &check),
                               .without_store = [&check] { return check.WithoutStore(); },
                               .pool = &host.Keep<Workers>(4, 4096),
                               .sends_cursor = false}}});
}

}  // namespace api
