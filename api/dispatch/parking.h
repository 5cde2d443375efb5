// Parking decides which requests may wait, by their number and by their bytes, and which large
// bodies may be parsed (docs/operate/sizing.md).

#pragma once

#include <functional>

#include <absl/functional/function_ref.h>

#include "api/access/admission.h"
#include "api/dispatch/places.h"
#include "api/http/memory_budget.h"
#include "api/http/router.h"
#include "api/replica/store.h"

namespace api {

// The transport counts the parked requests, because it knows whose clients have left.
struct ParkingLimit {
  std::size_t limit = SIZE_MAX;
  std::function<std::size_t()> count = [] { return std::size_t{0}; };
  MemoryBudget budget = {};
};

// Thread-safe; never blocks. The arguments must outlive it.
class Parking {
 public:
  Parking(const Router& router, const Admission& admission, ParkingLimit limit);

  // Gives a new request a place, which its responder keeps, or returns its refusal.
  // The tenant of a request about resources is provisional.
  std::optional<Response> Enter(Access access, bool is_urgent, policy::Source* policy, Store& store,
                                Call& call, Responder& responder);
  // Moves the request to a place of its tenant, once the caller is admitted.
  void Identify(Access access, Call& call, Responder& responder);
  Response Refuse(const Call& call);
  // Runs `step`, which may parse the request's body, or returns the request's refusal. It reads
  // through a large body first, so call it on a worker.
  std::optional<Response> WithRoomToParse(const Call& call, absl::FunctionRef<void()> step);

  void AddSamples(Samples& samples) const;

 private:
  Call WithGuessedTenant(Access access, policy::Source* policy, Store& store, Call& call) const;
  Response RefuseFor(Places& full, const Call& call) const;
  Caller GuessCaller(Access access, Call call, const engine::ViewPtr& view) const;

  const Router& router_;
  const Admission& admission_;
  const std::function<std::size_t()> count_;
  Places places_;
  Places waiting_bytes_;
  Places parsing_bytes_;
};

}  // namespace api
