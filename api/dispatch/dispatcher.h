// Dispatcher runs the rows of the route table (api/dispatch/route.h). It admits a request, then
// parks it until the next catch-up or submits it to the committer. No thread waits for either.

#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "api/access/admission.h"
#include "api/common/workers.h"
#include "api/dispatch/parking.h"
#include "api/dispatch/route.h"
#include "api/http/router.h"

namespace api {

class KindCatalog;
class PendingWrites;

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
  void SetKinds(KindCatalog* catalog) { kinds_ = catalog; }

  // Refuses the mutations that wait for the committer, and all later ones. Unlike the other
  // methods it blocks, until the committer has let go of them.
  void StopWrites();

  // AddKindRoutes uses these to add routes at run time.
  Router& router() const { return router_; }
  const Post& post() const { return post_; }

  const Parking& parking() const { return parking_; }

  // Reads that were refused because their catch-up was not proven.
  std::uint64_t unproven() const { return unproven_.load(std::memory_order_relaxed); }
  // Reads that were answered from a stale view.
  std::uint64_t stale_answers() const { return stale_.load(std::memory_order_relaxed); }

 private:
  struct Job;
  using JobPtr = std::shared_ptr<Job>;

  Handler HandlerFor(std::shared_ptr<const Route> row);

  // The usual path: Run and Start; then Prepare and Submit, or Park, OnCaughtUp, Answer.
  void Run(const JobPtr& job);
  void Start(const JobPtr& job);
  void Prepare(const JobPtr& job);
  void Submit(const JobPtr& job);
  void Park(const JobPtr& job);
  void OnCaughtUp(const JobPtr& job, const absl::StatusOr<engine::ViewPtr>& view);
  void Answer(const JobPtr& job);

  // A request that a gate claims takes these steps between Run and Start.
  void PassGate(const JobPtr& job);
  void LookUp(const JobPtr& job);
  void Confirm(const JobPtr& job, const absl::StatusOr<engine::ViewPtr>& view);
  void Deny(const JobPtr& job, Denial denial);

  // These keep a request about resources on the newest kinds.
  void WithKinds(const JobPtr& job, void (Dispatcher::*step)(const JobPtr&));
  void CatchUpAndPrepare(const JobPtr& job);

  // `X-Halo-At-Least`, `as_of`, and steps that block.
  void AfterBackfill(const JobPtr& job, std::function<void()> resume);
  void CheckCursor(const JobPtr& job);
  void CheckCursorInStore(const JobPtr& job);
  void RunBlocking(const JobPtr& job, const Blocking& action);
  void ReadAsOf(const JobPtr& job);
  void Respond(const JobPtr& job);
  void WithRoomToParse(const JobPtr& job, absl::FunctionRef<void()> step);
  void OnWorker(const JobPtr& job, void (Dispatcher::*step)(const JobPtr&));

  Router& router_;
  Store& store_;
  Workers& workers_;
  const Admission& admission_;
  const Post post_;
  Parking parking_;
  const std::shared_ptr<PendingWrites> writes_;
  std::vector<std::shared_ptr<const Route>> rows_;
  policy::Source* policy_ = nullptr;
  KindCatalog* kinds_ = nullptr;
  std::atomic<std::uint64_t> stale_{0};
  std::atomic<std::uint64_t> unproven_{0};
};

}  // namespace api
