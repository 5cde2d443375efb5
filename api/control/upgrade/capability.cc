#include "api/control/upgrade/capability.h"

#include "api/common/json_fields.h"
#include "api/common/replica_name.h"
#include "api/control/upgrade/status.h"
#include "api/dispatch/commit.h"
#include "api/dispatch/intent.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/runtime/await.h"
#include "projections/lineage.h"

namespace api {
namespace {

// Returns the pulse of a heartbeat that was sent after this call began. One may be under way, so
// that is the second to arrive.
absl::StatusOr<engine::Pulse> AwaitFreshPulse(Store& store, engine::Deadline deadline) {
  const std::uint64_t wanted = store.heartbeat().counters().beats + 2;
  while (!GUARD("upgrade.fresh-pulse", store.heartbeat().counters().beats >= wanted)) {
    if (deadline.HasPassed()) {
      return absl::UnavailableError("the store acknowledges no heartbeat");
    }
    const auto pause = engine::Deadline::After(std::chrono::milliseconds(20));
    engine::Awaited<bool>().Wait(pause).IgnoreError();
  }
  return store.runtime().roster().heard()->pulse;
}

std::optional<Response> RefuseEarlyFinish(Store& store, const Request& request) {
  // The writes that follow need time too.
  const auto deadline = engine::Deadline::After(
      std::min<engine::Duration>(std::chrono::seconds(5), request.deadline().Remaining() / 2));
  const auto pulse = AwaitFreshPulse(store, deadline);
  const auto waits = pulse.ok() ? FindUpgradeWaits(store, *pulse, deadline) : pulse.status();
  if (!waits.ok()) {
    return StoreFailure(request, waits.status(), Outcome::kNone);
  }
  if (waits->empty()) {
    return std::nullopt;
  }
  return ControlError(409, "the upgrade cannot be finished yet: " + waits->front().message);
}

// Returns whether the lineage lacked the record. The store refuses older releases before that
// commits, so none of their writes can follow it, even if a replica was starting unheard.
absl::StatusOr<bool> RequireAndRecordLevel(Store& store, const engine::AuditDraft& entry,
                                           engine::Deadline deadline) {
  if (!GUARD("upgrade.refuses-first", false)) {
    RETURN_IF_ERROR(store.engine().RequireLevel(schemas::kFeatureLevel, deadline));
  }
  bool is_new = false;
  const auto propose = [&](const engine::DecideContext& context) {
    is_new = projections::LineageIn(context.view).newest().finished_level < schemas::kFeatureLevel;
    return is_new ? engine::Proposal{.records = {},
                                     .audit = entry,
                                     .audits_alone = true,
                                     .finishes_level = schemas::kFeatureLevel}
                  : engine::Proposal();
  };
  RETURN_IF_ERROR(Commit(store.committer(), propose, deadline));
  // A failover between the two steps can lose the first one.
  RETURN_IF_ERROR(store.engine().RequireLevel(schemas::kFeatureLevel, deadline));
  return is_new;
}

Response FinishUpgrade(Store& store, const Call& call) {
  const Request& request = *call.request;
  const auto body = JsonFields::OfBody(request.body(), std::size_t{16} << 10);
  body.RefuseUnknown({"reason"});
  const std::string reason = body.Text("reason");
  if (!body.fault().empty()) {
    return ControlError(400, body.Refusal());
  }
  if (reason.size() > kMaxChangeReasonBytes) {
    return ControlError(400, "reason may have 1000 bytes");
  }
  if (std::optional<Response> refusal = RefuseEarlyFinish(store, request)) {
    return *std::move(refusal);
  }
  engine::AuditDraft entry =
      AuditDraftOf(call, "upgrade.finish", OwnVersion(),
                   {{"featureLevel", std::to_string(schemas::kFeatureLevel)}});
  if (!reason.empty()) {
    entry.details["reason"] = reason;
  }
  const absl::StatusOr<bool> is_new = RequireAndRecordLevel(store, entry, request.deadline());
  if (!is_new.ok()) {
    engine::Log(engine::Severity::kWarning, "could not finish the upgrade",
                {{"actor", call.caller.actor}, {"error", engine::MessageOf(is_new.status())}});
    return ControlError(503,
                        "the store failed, and may already refuse older releases; run `halo "
                        "upgrade finish` again",
                        Outcome::kUnknown)
        .With("Retry-After", "1");
  }
  return JsonResponse(200, CanonicalJson(JsonObject{{"finished", true},
                                                    {"changed", *is_new},
                                                    {"version", OwnVersion()},
                                                    {"finishedLevel", schemas::kFeatureLevel}}));
}

}  // namespace

void InstallUpgrade(Host& host) {
  Store& store = host.store;
  const auto show = [&store](const Call& call, const LatestView& /*view*/) -> ReadAnswer {
    return [&store, call](const std::function<bool()>& /*gone*/) {
      const auto status = ReadUpgradeStatus(store, call.request->deadline());
      return status.ok() ? JsonResponse(200, CanonicalJson(*status))
                         : StoreFailure(*call.request, status.status());
    };
  };
  host.routes.Add({
      {Method::kGet, "/api/v1/upgrade", Access::kAdmin, Read{show}},
      {Method::kPost, "/api/v1/upgrade/finish", Access::kAdmin,
       Blocking{&host.Keep<Workers>(1, std::size_t{4}),
                std::bind_front(FinishUpgrade, std::ref(store))}},
  });
  host.metrics.emplace_back([&store](Samples& samples) {
    samples.Gauge("halo_upgrade_unfinished", "1 until the upgrade to this release is finished.",
                  IsUpgradeUnfinished(store) ? 1 : 0);
  });
}

}  // namespace api
