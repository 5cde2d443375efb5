// A job is one request on its way through the dispatcher. RouteJob is the part that every request
// has. A read adds its state in ReadJob (read_job.h), and a write in WriteJob (write_job.h).

#pragma once

#include <memory>
#include <optional>
#include <utility>
#include <variant>

#include "api/dispatch/route.h"
#include "engine/base/guard.h"

namespace api {

// Kills and revocations must get through an overload. So must the writes that undo them, or a
// later kill could overtake an unkill.
inline bool IsUrgent(const Route& route) {
  const bool is_privileged = route.access == Access::kOperate || route.access == Access::kAdmin ||
                             route.access == Access::kScim;
  return GUARD_AGAINST("overload.urgent", is_privileged) && route.method != Method::kGet;
}

// One thread at a time has a job. The callback of its next step keeps it alive.
struct RouteJob {
  std::shared_ptr<const Route> route;
  Call call;
  Responder responder;
  // Admission waits at most once for an issuer's keys, and once for a reload of the policy.
  bool has_fetched_keys = false;
  bool has_waited_for_policy = false;
  // The proven view on which a gate confirmed the caller. It saves the request a second catch-up.
  engine::ViewPtr confirmed = {};
  // The first call of AfterBackfill sets it.
  std::optional<engine::Deadline> backfill_deadline = {};

  const Request& request() const { return *call.request; }

  // Answers with a refusal in the route's protocol.
  void Refuse(Response response) {
    const auto format = route->format_error;
    responder.Answer(format != nullptr ? format(std::move(response)) : std::move(response));
  }
  // Answers with a failure of the store or of the server, after which nothing was written.
  void Fail(const absl::Status& why) {
    const bool writes = IsMutation(request()) && !std::holds_alternative<ProvenRead>(route->action);
    Refuse(StoreFailure(request(), why, writes ? std::optional(Outcome::kNone) : std::nullopt));
  }

  // These call `reader` after the next catch-up, of the main lane unless one is given. The second
  // is proven, and has a stamp if the route needs one. While a synchronous standby is away, both
  // wait for it until the request's deadline, as a write does.
  void Join(Store& store, engine::Coalescer::Reader reader, Lane* lane = nullptr) const;
  void JoinProven(Store& store, engine::Coalescer::Reader reader) const;
};

// Makes a RouteJob, a ReadJob or a WriteJob that has taken no step.
template <class JobType>
std::shared_ptr<JobType> MakeJob(const std::shared_ptr<const Route>& route, Call&& call,
                                 Responder&& responder) {
  return std::make_shared<JobType>(JobType{RouteJob{route, std::move(call), std::move(responder)}});
}

}  // namespace api
