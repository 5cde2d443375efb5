#include <string>
#include <utility>

#include "api/common/json.h"
#include "api/control/audit_page.h"
#include "api/control/handlers.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "schemas/streams.h"

namespace api {
namespace {

Response ShowPage(const AuditPage& page) {
  Response response;
  JsonWriter json(response.body);
  json.BeginObject();
  json.Key("entries").BeginArray();
  for (const engine::Payload& entry : page.entries) {
    json.Raw(WithHash(entry.view()));
  }
  json.EndArray();
  json.Key("next").Uint(page.next);
  if (page.first > 1) {
    json.Key("first").Uint(page.first);
  }
  json.Key("total").Uint(page.total);
  json.Key("verified").Bool(page.verify_error.empty());
  WriteIfSet("verifyError", page.verify_error, json);
  json.Key("head").String(page.head);
  json.EndObject();
  return response;
}

absl::StatusOr<engine::ViewPtr> AwaitWholeAudit(Store& store, engine::Deadline deadline) {
  ASSIGN_OR_RETURN(engine::ViewPtr audit, store.audit().AwaitBackfill(deadline));
  RETURN_IF_ERROR(audit->Whole());
  return audit;
}

}  // namespace

std::optional<Response> CheckAuditQuery(const Call& call) {
  const absl::Status status = ParseAuditQuery(*call.request).status();
  return status.ok() ? std::nullopt : std::optional(ControlError(400, engine::MessageOf(status)));
}

ReadAnswer ListAudit(ControlSetup setup, Store& store, AuditMonitor& monitor, const Call& call,
                     const LatestView& view) {
  return [&store, &monitor, view, request = call.request,
          serves_fleet = setup.ServesFleet(call)](const auto& /*gone*/) {
    const AuditQuery query = *ParseAuditQuery(*request);
    const auto audit = view.ptr()->Find(schemas::kAuditStream)->is_partial
                           ? AwaitWholeAudit(store, request->deadline())
                           : view.ptr();
    if (!audit.ok()) {
      return StoreFailure(*request, audit.status());
    }
    auto page = ReadAuditPage(query, *(*audit)->Find(schemas::kAuditStream), store.journal(),
                              request->deadline());
    if (!page.ok()) {
      Response logged = StoreFailure(*request, page.status());
      return serves_fleet ? ControlError(500, "audit log unreadable") : logged;
    }
    if (QueryValue(*request, "freshness") != "cached") {
      monitor.Recheck();
    }
    if (const absl::Status damage = monitor.damage(); !damage.ok()) {
      page->verify_error = engine::MessageOf(damage);
    }
    return ShowPage(*page);
  };
}

}  // namespace api
