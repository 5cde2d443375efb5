// RollbackPlan: the steps of a restore or an undo, from the view on which they were planned until
// they are committed.
//
// The image forgets a removed resource, so it cannot tell that one was restored and removed again
// meanwhile. The plan therefore follows the records that come after its view.

#pragma once

#include <string_view>
#include <vector>

#include <absl/container/flat_hash_map.h>

#include "api/resources/routes.h"
#include "projections/resources/rollback.h"

namespace api {

// One thread at a time.
class RollbackPlan {
 public:
  RollbackPlan(const ResourceApi& api, const engine::View& view,
               std::vector<projections::RollbackStep> steps);
  RollbackPlan(const RollbackPlan&) = delete;
  RollbackPlan& operator=(const RollbackPlan&) = delete;

  const std::vector<projections::RollbackStep>& steps() const { return steps_; }

  // Validates the specs that the steps change in `image`, on which they were planned.
  void CheckSpecs(const SpecSchemas& schemas, const projections::ResourcesImage& image);

  // Brings the steps up to the replica's last view. Blocks on the store.
  absl::Status CatchUp(engine::Deadline deadline);

  // Brings them up to `view` from the records in memory. Never blocks. Fails with kAborted if those
  // do not reach back far enough, after which CatchUp helps.
  absl::Status Follow(const engine::View& view);

 private:
  absl::Status Take(const engine::Record& row);

  Store& store_;
  std::vector<projections::RollbackStep> steps_;
  absl::flat_hash_map<std::string_view, projections::RollbackStep*> by_id_;
  engine::StreamCursor reached_;
};

}  // namespace api
