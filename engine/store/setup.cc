// Turns a program's declarations and options into the setup of its runtime.

#include "engine/base/guard.h"
#include "engine/base/status_message.h"
#include "engine/store/core.h"
#include "engine/store/own_streams.h"
#include "engine/store/table_projection.h"

namespace engine::inline libhalo {
namespace {

absl::Status CheckStoreId(const std::string& expected, const View& view) {
  RETURN_IF_ERROR(view.Find(kOwnLineageStream)->health);
  const std::string& id = Lineage::In(view, kOwnLineageStream).newest().store_id;
  return GUARD("library.expect-store", id == expected)
             ? absl::OkStatus()
             : absl::UnavailableError("expect_store is " + expected + ", but the store has " +
                                      (id.empty() ? "no id" : "the id " + id));
}

}  // namespace

RuntimeSetup StoreCore::MakeSetup() {
  RuntimeSetup setup;
  setup.options.max_queue += options_.max_calls;  // Blocking calls keep places of their own.
  setup.committer.lingers = true;
  setup.options.snapshots.dir = options_.snapshot_dir;
  setup.options.checkpoints = {.enabled = options_.use_checkpoints, .lease = "halo/checkpoint"};
  for (const TableSpecPtr& table : declared_.tables()) {
    const Stream& stream = table->stream;
    setup.main.push_back(MakeTableProjection(table));
    if (stream.definition().spec.keyed && !stream.definition().holds_events) {
      setup.checkpointed.push_back(stream.id());
    }
  }
  setup.lineage.format.stream = kOwnLineageStream;
  setup.main.push_back(MakeLineageProjection(setup.lineage.format));
  AddAuditLog(setup);
  setup.after_replay = [this](Follower& main, Follower& audit) {
    for (Follower* follower : {&main, &audit}) {
      follower->SetObserver({}, [this](const ViewPtr& /*view*/) { timers_.CheckConditions(); });
    }
    if (!options_.expect_store.empty()) {
      main.SetStoreCheck(std::bind_front(CheckStoreId, options_.expect_store));
    }
    const ViewPtr view = main.view();
    return view->refusal.ok() ? CheckHealthy(*view)
                              : absl::FailedPreconditionError(MessageOf(view->refusal));
  };
  setup.has_watchers = [this] { return timers_.has_conditions(); };
  return setup;
}

}  // namespace engine::inline libhalo
