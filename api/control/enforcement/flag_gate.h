// FlagGate: admits the callers of OFREP.
//
// A service token, a gateway and an operator may ask about any user, and get Access::kFlags among
// their permissions. Every other caller is its user, with that user's groups.

#pragma once

#include "api/control/devices/handlers.h"
#include "api/control/enforcement/bearers.h"

namespace api {

class FlagGate final : public Gate {
 public:
  FlagGate(const Admission& admission, const Fleet& fleet, Bearers& bearers)
      : admission_(admission), fleet_(fleet), bearers_(bearers) {}

  bool Claims(Access access, const Request& /*request*/) const override {
    return access == Access::kFlags;
  }
  Verdict Admit(Access access, Call& call) override;
  std::optional<Response> LookUp(Call& call) override;
  std::optional<Denial> Confirm(Access access, Call& call, const ProvenView& view) override;

 private:
  // Returns the gate of sessions if the request has one and no token; otherwise null.
  Gate* GateOfSession(const Request& request) const;

  const Admission& admission_;
  const Fleet& fleet_;
  Bearers& bearers_;
};

}  // namespace api
