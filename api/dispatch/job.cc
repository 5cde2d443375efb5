#include "api/dispatch/job.h"

#include "engine/base/reason.h"

namespace api {
namespace {

using JoinFunction = void (engine::Coalescer::*)(engine::Coalescer::Reader);

// The runtime looks at the store this often, and each look may start another attempt.
constexpr engine::Duration kStandbyRetryTime = std::chrono::seconds(1);

void JoinUntil(engine::Deadline deadline, Store& store, Lane& lane, JoinFunction join,
               engine::Coalescer::Reader reader) {
  auto take = [=, &store, &lane,
               reader = std::move(reader)](const absl::StatusOr<engine::ViewPtr>& view) {
    if (engine::ReasonOf(view.status()) != engine::Reason::kStandbyAway ||
        deadline.Remaining() < kStandbyRetryTime) {
      return reader(view);
    }
    store.runtime().AfterNextLook(
        [=, &store, &lane] { JoinUntil(deadline, store, lane, join, reader); });
  };
  (lane.coalescer().*join)(std::move(take));
}

}  // namespace

void RouteJob::Join(Store& store, engine::Coalescer::Reader reader, Lane* lane) const {
  JoinUntil(request().deadline(), store, lane == nullptr ? store.main() : *lane,
            &engine::Coalescer::Join, std::move(reader));
}

void RouteJob::JoinProven(Store& store, engine::Coalescer::Reader reader) const {
  const auto* proven = std::get_if<ProvenRead>(&route->action);
  const JoinFunction join = proven != nullptr && proven->is_stamped
                                ? &engine::Coalescer::JoinStamped
                                : &engine::Coalescer::JoinProven;
  JoinUntil(request().deadline(), store, store.main(), join, std::move(reader));
}

}  // namespace api
