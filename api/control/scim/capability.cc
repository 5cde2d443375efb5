#include "api/control/scim/capability.h"

#include <sstream>

#include <absl/strings/str_format.h>

#include "api/common/text_file.h"
#include "api/control/scim/routes.h"
#include "api/control/scim/stored_mode.h"
#include "api/control/shared/parts.h"
#include "api/identity/secrets.h"
#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/text.h"
#include "projections/people/sessions.h"

namespace api {
namespace {

// The dispatcher turns these denials into SCIM errors.
class ScimGate final : public Gate {
 public:
  ScimGate(const std::set<std::string>& hashes, Limiter& limiter)
      : hashes_(hashes), limiter_(limiter) {}

  bool Claims(Access access, const Request& /*request*/) const override {
    return access == Access::kScim;
  }

  // A valid token passes from a blocked address, because a provider's customers share addresses.
  Verdict Admit(Access /*access*/, Call& call) override {
    if (GUARD("scim.token", hashes_.contains(BearerHash(*call.request)))) {
      call.caller.actor = projections::kScimActor;
      return Passed::kYes;
    }
    if (std::optional<Denial> blocked = limiter_.Check(FailureClass::kScim, call)) {
      return *std::move(blocked);
    }
    limiter_.Count("scim", "invalid");
    return limiter_.Charge(
        FailureClass::kScim, call,
        Unauthorized("SCIM bearer token required", R"(Bearer realm="halos-scim")"));
  }

 private:
  const std::set<std::string>& hashes_;
  Limiter& limiter_;
};

absl::Status ReadScimHashes(std::set<std::string>& hashes, const std::string& path) {
  ASSIGN_OR_RETURN(std::string text, ReadTextFile(path));
  const char line_end = text.find('\n') == std::string::npos ? '\r' : '\n';
  std::istringstream lines(text);
  int number = 0;
  for (std::string line; std::getline(lines, line, line_end);) {
    ++number;
    const std::string hash = engine::LowerCase(engine::Trim(line, " \t\r"));
    if (hash.empty() || hash.starts_with('#')) {
      continue;
    }
    if (hash.size() != 64 || !engine::FromHex(hash) || hash == TokenHash("")) {
      return absl::FailedPreconditionError(absl::StrFormat(
          "%s: line %d is not the hexadecimal SHA-256 of a token that is not empty", path, number));
    }
    hashes.insert(hash);
  }
  return hashes.empty() ? absl::FailedPreconditionError(path + ": the file has no hash")
                        : absl::OkStatus();
}

}  // namespace

std::vector<Flag> ScimCapability::Flags() {
  return {
      {{"scim-token-sha256-file", "scim-token-file", "halo.scim_token_sha256_file", "FILE",
        "switch SCIM on: the hexadecimal SHA-256 of each accepted token, one a line"},
       std::bind_front(ReadScimHashes, std::ref(token_hashes))},
      {{"scim-authoritative", "", "halo.scim_authoritative", "",
        "admit only provisioned users, and take their groups from the directory (as last set)"},
       [this](const std::string& text) { return SwitchTo(is_authoritative.emplace())(text); }},
      {{"scim", "", "halo.scim", "", "obey the SCIM directory if the store has one (true)"},
       SwitchTo(is_on)},
  };
}

void ScimCapability::Install(Host& host, const SharedParts& shared) const {
  AddDirectoryListings(host, shared.provisioning);
  if (!provisioning().is_enabled) {
    return;
  }
  if (is_authoritative) {
    RecordScimMode(host, *is_authoritative);
  }
  host.admission.AddGate(host.Keep<ScimGate>(token_hashes, shared.limiter));
  const std::string base = shared.portal.base_url + kScimPrefix;
  AddScimDiscovery(host, base);
  AddScimReads(host, base);
  AddScimWrites(host, base);
}

Family ScimCapability::RouteFamily() const {
  const auto refuse = [is_off = !provisioning().is_enabled](const Request&,
                                                            const RefusalDetail& why) {
    if (is_off || why.refusal == Refusal::kNotFound || why.refusal == Refusal::kMethodNotAllowed ||
        why.refusal == Refusal::kUnknownMethod) {
      return ScimError(404, is_off ? kScimIsOff : "no such SCIM endpoint");
    }
    return AsScimError(ControlError(RefusalStatus(why.refusal), why.detail));
  };
  return {kScimPrefix, refuse, ControlFamily().common_headers};
}

}  // namespace api
