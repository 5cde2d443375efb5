// Checks the store's id, and who vouches for its history.

#include "api/cli/doctor/checks.h"
#include "api/cli/store/store.h"
#include "api/cli/store/store_layout.h"
#include "engine/backend/verdict.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/state/follower.h"
#include "projections/all.h"
#include "projections/recovery.h"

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

// The server keeps its losses in the journal, until a person has closed them.
absl::StatusOr<bool> HasOpenLoss(engine::Journal& journal) {
  auto recovery = projections::MainProjections();
  std::erase_if(recovery,
                [](const auto& one) { return one->stream() != projections::Recovery::kStream; });
  engine::Follower follower(std::move(recovery));
  RETURN_IF_ERROR(follower.Replay(journal, std::nullopt, StoreCallDeadline()));
  ASSIGN_OR_RETURN(const auto* losses, engine::ImageIn<projections::Recovery>(*follower.view()));
  return losses->IsOpen();
}

absl::Status JudgeHistory(engine::Engine& store, bool is_program, Findings& findings) {
  ASSIGN_OR_RETURN(const engine::Verdict verdict, engine::ReadVerdict(store, StoreCallDeadline()));
  if (verdict.is_moved) {
    findings.Fail("history", engine::MessageOf(engine::CheckNotMoved(store, StoreCallDeadline())),
                  "Drop it once the new store has a backup, because no erasure reaches it.");
    return absl::OkStatus();
  }
  engine::HistoryState state = verdict.state();
  if (!is_program && state == engine::HistoryState::kWhole) {
    ASSIGN_OR_RETURN(const bool has_loss, HasOpenLoss(store.journal()));
    state = has_loss ? engine::HistoryState::kKnownLoss : state;
  }
  const std::string sentence = engine::DescribeHistory(
      state, verdict.witness,
      is_program ? engine::StoreUser::kProgram : engine::StoreUser::kServer);
  if (state == engine::HistoryState::kWhole) {
    findings.Ok("history", sentence);
  } else {
    findings.Warn("history", sentence, "See docs/operate/restore.md.");
  }
  return absl::OkStatus();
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
  // Other checks report the rights that the role lacks, and a damaged stream.
  const absl::Status judged = JudgeHistory(store, layout.is_program, findings);
  if (!judged.ok() && !absl::IsPermissionDenied(judged) && !absl::IsDataLoss(judged)) {
    findings.Warn("history", "its state cannot be read: " + engine::MessageOf(judged),
                  "Try again, with the role that serves the store.");
  }
  return absl::OkStatus();
}

}  // namespace api::cli::doctor
