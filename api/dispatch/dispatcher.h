// Dispatcher has the route table (api/dispatch/route.h), and admits the requests for its rows. It
// gives each request a place, finds out who calls and whether they may, and checks the parameters.
// Then it hands the request over to ReadRunner, to WriteRunner or to RunBlocking.

#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "api/access/admission.h"
#include "api/common/workers.h"
#include "api/dispatch/job_context.h"
#include "api/dispatch/parking.h"
#include "api/dispatch/read_runner.h"
#include "api/dispatch/route.h"
#include "api/dispatch/write_runner.h"
#include "api/http/router.h"

namespace api {

class KindCatalog;
struct RouteJob;

// Add routes before the transport starts, or on its thread. The rest is thread-safe. Never blocks.
class Dispatcher {
 public:
  // Runs a task on the event loop, from any thread.
  using Post = std::function<void(std::function<void()>)>;

  // All arguments must outlive the dispatcher and every request.
  Dispatcher(Router& router, Store& store, Workers& workers, const Admission& admission, Post post,
             ParkingLimit limit = {});

  void Add(std::vector<Route> routes);
  // Adds a route of Access::kPublic whose action gets the caller, if that has a valid credential.
  void AddWithOptionalCredential(Route route);
  // Returns a handler that runs `route`, which is a read and becomes no row, for a caller with a
  // valid credential. If there is none, or `route` fails, `anonymous` answers.
  Handler WithOptionalCredential(Route route, Handler anonymous);
  // Requests that have found the route go on.
  void Remove(Method method, const std::string& pattern);
  const std::vector<std::shared_ptr<const Route>>& rows() const { return rows_; }
  // `source` must outlive every request.
  void SetPolicy(policy::Source* source) { policy_ = source; }

  // Gives Call::kinds to the requests about resources. `catalog` must outlive every request.
  void SetKinds(KindCatalog* catalog) { context_.kinds = catalog; }

  // Refuses the mutations that wait for the committer, and all later ones. Unlike the other
  // methods it blocks, until the committer has let go of them.
  void StopWrites() { writes_.Stop(); }

  // AddKindRoutes uses these to add routes at run time.
  Router& router() const { return router_; }
  const Post& post() const { return post_; }

  const Parking& parking() const { return parking_; }

  // Requests that were refused because their catch-up, or that of their gate, was not proven.
  std::uint64_t unproven() const {
    return unproven_callers_.load(std::memory_order_relaxed) + reads_.unproven();
  }
  // Reads that were answered from a stale view.
  std::uint64_t stale_answers() const { return reads_.stale_answers(); }

 private:
  using JobPtr = std::shared_ptr<RouteJob>;

  // Returns the handler that makes a request's job and gives it a place, on the I/O thread.
  Handler HandlerFor(std::shared_ptr<const Route> row);

  // A request usually takes the steps Admit and HandOver. One that a gate claims takes PassGate
  // between them, and then LookUp and Confirm if the gate asks for those.

  // Judges the credential, on the I/O thread. It runs again after a wait for keys or the policy.
  void Admit(const JobPtr& job);
  // Has the gate check all that needs no store, on the I/O thread.
  void PassGate(const JobPtr& job);
  // Has the gate look the credential up. It blocks, and runs on a worker.
  void LookUp(const JobPtr& job);
  // Has the gate check the caller on a proven view. It runs on the thread that has finished the
  // catch-up, which is the I/O thread or the coalescer's.
  void Confirm(const JobPtr& job, const absl::StatusOr<engine::ViewPtr>& view);
  // Refuses the caller. If the denial has to be recorded, a worker does that and then answers.
  void Deny(const JobPtr& job, Denial denial);
  // Checks the parameters of an admitted request, and starts its action. It runs on the thread of
  // the step before it.
  void HandOver(const JobPtr& job);

  Router& router_;
  const Post post_;
  Parking parking_;
  // Callbacks point to these three, as they do to the dispatcher itself.
  JobContext context_;
  ReadRunner reads_;
  WriteRunner writes_;
  std::vector<std::shared_ptr<const Route>> rows_;
  policy::Source* policy_ = nullptr;
  std::atomic<std::uint64_t> unproven_callers_{0};
};

}  // namespace api
