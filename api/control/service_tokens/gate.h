// ServiceTokenGate: admits a request by its service token, with the token's grant.
//
// A token is no person, so it changes nothing that needs only a login or the permission `approve`,
// and it makes no other credential.

#pragma once

#include "api/control/shared/parts.h"

namespace api {

inline constexpr char kServiceTokensPath[] = "/api/v1/service-tokens";

// Whether the route refuses every service token, whatever its role.
bool NeedsAPerson(Access access, std::string_view route, bool is_mutation);

class ServiceTokenGate final : public Gate {
 public:
  ServiceTokenGate(const Admission& admission, const SharedParts& shared)
      : admission_(admission), shared_(shared) {}

  bool Claims(Access access, const Request& request) const override;
  Verdict Admit(Access access, Call& call) override;
  std::optional<Denial> Confirm(Access access, Call& call, const ProvenView& view) override;
  Response WithoutStore(const Request& request) const override;
  bool StillAdmits(const Call& call, const ProvenView& view) const override;

 private:
  Denial RefuseGuess(const Call& call, std::string_view why) const;
  std::optional<Denial> Authorize(Access access, Call& call) const;

  const Admission& admission_;
  const SharedParts& shared_;
};

}  // namespace api
