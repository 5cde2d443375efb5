// Gate: checks one class of credential. A capability adds it with Admission::AddGate.

#pragma once

#include <functional>
#include <optional>
#include <variant>

#include "api/access/access.h"
#include "api/access/caller.h"
#include "api/access/proven_view.h"

namespace api {

struct Denial {
  Response response;
  // Counts or audits the denial in the store. A worker runs it before the response is sent, so the
  // client's next request meets the result. It must give up by the deadline.
  std::function<void(engine::Deadline)> record = {};

  // For a handler on a worker: records the denial and returns the response. Blocks.
  Response Recorded(
      engine::Deadline deadline = engine::Deadline::After(std::chrono::seconds(1))) const {
    if (record) {
      record(deadline);
    }
    return response;
  }
};

// Thread-safe; only LookUp blocks.
class Gate {
 public:
  enum class Passed { kYes, kIfStoreConfirms, kIfLookUpAndStoreConfirm };
  using Verdict = std::variant<Passed, Denial>;

  virtual ~Gate() = default;

  virtual bool Claims(Access access, const Request& request) const = 0;
  // Checks all that needs no store, and fills in the caller, who has an address already.
  virtual Verdict Admit(Access access, Call& call) = 0;
  // Runs on a worker before Confirm, if Admit asks for it.
  virtual std::optional<Response> LookUp(Call& /*call*/) { return std::nullopt; }
  // Checks the rest, on a view with every revocation acknowledged before the request arrived.
  virtual std::optional<Denial> Confirm(Access /*access*/, Call& /*call*/,
                                        const ProvenView& /*view*/) {
    return std::nullopt;
  }
  // The response if there is no such view.
  virtual Response WithoutStore(const Request& /*request*/) const { return StateUnavailable(); }
  // Whether the credential of an admitted call still holds. It counts nothing.
  virtual bool StillAdmits(const Call& /*call*/, const ProvenView& /*view*/) const { return true; }
};

}  // namespace api
