#include "api/people/capability.h"

#include <sstream>

#include "api/control/kill_key.h"
#include "api/json.h"
#include "api/roles/roles.h"
#include "engine/base/logging.h"
#include "engine/base/text.h"

namespace api {
namespace {

std::vector<std::string> CommaSeparated(const std::string& text) {
  std::vector<std::string> items;
  std::istringstream input(text);
  for (std::string item; std::getline(input, item, ',');) {
    if (!engine::Trim(item).empty()) {
      items.emplace_back(engine::Trim(item));
    }
  }
  return items;
}

class DevGate final : public Gate {
 public:
  DevGate(const PeopleCapability& settings, Authorizer& authorizer)
      : settings_(settings), authorizer_(authorizer) {}

  bool Claims(Access access, const Request& request) const override {
    return IsForPeople(access) && !request.Header("Authorization");
  }

  Verdict Admit(Access access, Call& call) override {
    call.caller.actor = settings_.dev_user;
    call.caller.groups = settings_.dev_groups;
    call.caller.roles = settings_.dev_roles;
    if (settings_.dev_admin) {
      call.caller.roles.emplace_back("admin");
    }
    Authorizer::Grant(call);
    std::optional<Denial> denial = authorizer_.Check(access, call);
    return denial ? Verdict(*std::move(denial)) : Passed::kYes;
  }

 private:
  const PeopleCapability& settings_;
  Authorizer& authorizer_;
};

Response ShowCapabilities(bool has_kill_key, const Call& call) {
  return JsonResponse(
      200, CanonicalJson(JsonObject{{"killSwitch", has_kill_key},
                                    {"roles", JsonTexts(call.caller.roles)},
                                    {"permissions", JsonTexts(PermissionNames(call.caller))}}));
}

}  // namespace

std::vector<Flag> PeopleCapability::Flags() {
  const auto set_groups = [this](const std::string& text) {
    dev_groups = CommaSeparated(text);
    return absl::OkStatus();
  };
  const auto set_roles = [this](const std::string& text) {
    dev_roles = CommaSeparated(text);
    return std::ranges::all_of(dev_roles, IsRole)
               ? absl::OkStatus()
               : absl::InvalidArgumentError(
                     "must list viewer, operator, approver, auditor or admin");
  };
  return {
      {{"dev-insecure-user", "", "", "NAME",
        "for development: switch login off and act as this user"},
       TextTo(dev_user)},
      {{"dev-insecure-groups", "", "", "GROUP,...", "the groups of --dev-insecure-user"},
       set_groups},
      {{"dev-insecure-roles", "", "", "ROLE,...", "further roles of --dev-insecure-user"},
       set_roles},
      {{"dev-insecure-admin", "", "", "", "make --dev-insecure-user an admin"},
       SwitchTo(dev_admin)},
  };
}

absl::Status PeopleCapability::Install(Host& host) const {
  auto& authorizer = *host.Find<Authorizer>();
  if (!dev_user.empty()) {
    engine::Log(engine::Severity::kWarning, "--dev-insecure-user switches login off",
                {{"user", dev_user}});
    host.admission.AddGate(host.Keep<DevGate>(*this, authorizer));
  }
  host.routes.Add(
      {{Method::kGet, "/api/v1/capabilities", Access::kSession,
        Immediate{std::bind_front(ShowCapabilities, host.Find<KillKey>() != nullptr)}}});
  return absl::OkStatus();
}

}  // namespace api
