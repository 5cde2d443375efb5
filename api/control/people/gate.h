// PeopleGate: admits a request by its session cookie, or as the user of --dev-insecure-user.
//
// A request with an `Authorization` header is left to its token. Another gate may pass a call
// on to this one, and its own WithoutStore then answers.

#pragma once

#include "api/control/people/capability.h"
#include "api/control/people/sessions.h"
#include "api/control/shared/roles.h"

namespace api {

class PeopleGate final : public Gate {
 public:
  PeopleGate(const PeopleCapability& settings, const Sessions& sessions, const Admission& admission,
             Authorizer& authorizer, const policy::Source* policy)
      : settings_(settings),
        sessions_(sessions),
        admission_(admission),
        authorizer_(authorizer),
        policy_(policy) {}

  bool Claims(Access access, const Request& request) const override;
  Verdict Admit(Access access, Call& call) override;
  std::optional<Response> LookUp(Call& call) override;
  std::optional<Denial> Confirm(Access access, Call& call, const ProvenView& view) override;
  Response WithoutStore(const Request& request) const override;
  // It is also false once the policy or the directory gives the user other grants.
  bool StillAdmits(const Call& call, const ProvenView& view) const override;

 private:
  std::optional<Cookie> SessionOf(const Call& call) const;
  std::optional<Denial> Authorize(Access access, Call& call);

  const PeopleCapability& settings_;
  const Sessions& sessions_;
  const Admission& admission_;
  Authorizer& authorizer_;
  const policy::Source* const policy_;  // Null without a policy directory.
};

}  // namespace api
