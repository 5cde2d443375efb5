#include "api/admin/store/capability.h"

#include "api/admin/store/state_body.h"
#include "api/common/json.h"
#include "api/dispatch/commit.h"
#include "api/replica/store_identity.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_message.h"
#include "engine/startup/snapshot.h"
#include "projections/all.h"
#include "projections/lineage.h"

namespace api {
namespace {

absl::StatusOr<engine::ViewPtr> LoadSavedState(const std::string& path) {
  ASSIGN_OR_RETURN(const auto file, engine::OpenIfSnapshot(path));
  if (!file) {
    return absl::DataLossError("`halo recover save` did not write this file");
  }
  engine::Follower follower(projections::MainProjections());
  RETURN_IF_ERROR(engine::LoadSnapshot(file->get(), follower).status());
  return follower.view();
}

ReadAnswer ShowStoreId(const Call& /*call*/, const LatestView& view) {
  const absl::Status& health = view.ptr()->Find(schemas::kLineageStream)->health;
  if (!health.ok()) {
    return ControlError(503, engine::MessageOf(health));
  }
  return JsonResponse(200, CanonicalJson(JsonObject{{"id", projections::StoreIdIn(*view.ptr())}}));
}

// Until a recovery ends, the kept state has the denials. Returns null if no state has them.
engine::ViewPtr StateWithAllDenials(Store& store) {
  const engine::ViewPtr view = store.main().Last();
  if (GUARD_AGAINST("saved-state.own", view->is_recovering)) {
    return store.identity().kept_state();
  }
  return view->refusal.ok() && view->Whole().ok() ? view : nullptr;
}

Response SendSavedState(Store& store, const Call& call) {
  // The commit also catches up. It may fail, because the state matters most without a store.
  const absl::Status audited =
      CommitAudit(store.committer(), AuditDraftOf(call, "recovery.save", ""),
                  engine::Deadline::After(std::chrono::seconds(2)));
  engine::ViewPtr state = StateWithAllDenials(store);
  if (state == nullptr) {
    return ControlError(503, "this replica has no state of its own store now; /readyz says why");
  }
  if (!audited.ok()) {
    engine::Log(engine::Severity::kWarning, "sent the state without an audit entry",
                {{"actor", call.caller.actor}, {"why", engine::MessageOf(audited)}});
  }
  return {.content_type = "application/octet-stream",
          .headers = {},
          .body = "",
          .source = MakeStateBody(std::move(state))};
}

}  // namespace

std::vector<Flag> SavedStateCapability::Flags() {
  const auto load = [states = states_](const std::string& path) {
    states->clear();
    if (path.empty()) {
      return absl::OkStatus();
    }
    const absl::StatusOr<engine::ViewPtr> state = LoadSavedState(path);
    if (GUARD_AGAINST("saved-state.recovers", state.ok())) {
      states->push_back(*state);
    }
    return GUARD("saved-state.readable", state.ok())
               ? absl::OkStatus()
               : absl::FailedPreconditionError("--recover-from cannot use " + path + ": " +
                                               engine::MessageOf(state.status()));
  };
  return {{{"recover-from", "", "", "FILE",
            "commit the lost denials of this file of `halo recover save` again"},
           load}};
}

void InstallStoreRoutes(Host& host) {
  const Blocking save{.pool = &host.Keep<Workers>(1, std::size_t{4}),
                      .run = std::bind_front(SendSavedState, std::ref(host.store)),
                      .needs_own_store = false};
  host.routes.Add({{Method::kGet, "/api/v1/store", Access::kRead, Read{ShowStoreId}},
                   {Method::kPost, "/api/v1/recovery/save", Access::kAdmin, save}});
}

}  // namespace api
