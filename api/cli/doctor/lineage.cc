// Checks the store's id.

#include "api/cli/doctor/checks.h"
#include "api/cli/store/store_layout.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/state/follower.h"

namespace api::cli::doctor {
namespace {

void JudgeStoreId(const std::string& id, const std::string& expected, Findings& findings) {
  if (id.empty() && expected.empty()) {
    findings.Ok("store", "the store has no id yet; it gets one with this release's first write");
  } else if (id.empty()) {
    findings.Warn(
        "store", "the store has no id, but --expect-store is " + expected,
        findings.Either(
            "It is empty or from before the upgrade. If that is right, see --accept-store.",
            "It gets one with the first write through engine::Store. Check the URL or the path."));
  } else if (GUARD("doctor.expect-store", expected.empty() || id == expected)) {
    findings.Ok("store", "the store has the id " + id);
  } else {
    findings.Fail("store", "the store has the id " + id + ", but --expect-store is " + expected,
                  "Check the URL or the path. Change the setting only if you mean this store.");
  }
}

}  // namespace

absl::Status CheckLineage(engine::Engine& store, const std::string& expected_id,
                          Findings& findings) {
  const StoreLayout layout = StoreLayout::Of(store.journal().catalogue());
  if (layout.lineage.stream == engine::StreamId::kInvalid) {
    if (!expected_id.empty()) {
      JudgeStoreId("", expected_id, findings);
    }
    return absl::OkStatus();
  }
  std::vector<std::unique_ptr<engine::Projection>> lineage;
  lineage.push_back(engine::MakeLineageProjection(layout.lineage));
  engine::Follower follower(std::move(lineage));
  RETURN_IF_ERROR(follower.Replay(store.journal(), std::nullopt,
                                  engine::Deadline::After(std::chrono::seconds(30))));
  const engine::ViewPtr view = follower.view();
  RETURN_IF_ERROR(view->Find(layout.lineage.stream)->health);
  const engine::Branch& newest = engine::Lineage::In(*view, layout.lineage.stream).newest();
  findings.store_id = newest.store_id;
  JudgeStoreId(newest.store_id, expected_id, findings);
  return absl::OkStatus();
}

}  // namespace api::cli::doctor
