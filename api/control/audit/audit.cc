#include "api/control/audit/audit.h"

#include <string>
#include <utility>

#include "api/common/json.h"
#include "api/control/audit/audit_names.h"
#include "api/control/audit/audit_page.h"
#include "engine/base/guard.h"
#include "engine/base/status_message.h"
#include "projections/audit_redaction.h"
#include "schemas/streams.h"

namespace api {
namespace {

Response ShowPage(const AuditPage& page) {
  Response response;
  JsonWriter json(response.body);
  json.BeginObject();
  json.Key("entries").BeginArray();
  for (const engine::Payload& entry : page.entries) {
    json.Raw(projections::AuditLine(entry.view()));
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

}  // namespace

std::optional<Response> CheckAuditQuery(const Call& call) {
  const absl::Status status = ParseAuditQuery(*call.request).status();
  return status.ok() ? std::nullopt : std::optional(ControlError(400, engine::MessageOf(status)));
}

ReadAnswer ListAudit(ControlSetup setup, Store& store, AuditMonitor& monitor, const Call& call,
                     const LatestView& view) {
  return [&store, &monitor, view, request = call.request,
          serves_fleet = setup.ServesFleet(call)](const auto& /*gone*/) {
    AuditQuery query = *ParseAuditQuery(*request);
    AddOtherNames(*store.main().Last(), query);
    auto page = ReadAuditPage(query, *view.ptr()->Find(schemas::kAuditStream), store.journal(),
                              request->deadline());
    if (!page.ok()) {
      Response logged = StoreFailure(*request, page.status());
      return serves_fleet && page.status() != engine::BackfillError()
                 ? ControlError(500, "audit log unreadable")
                 : logged;
    }
    if (QueryValue(*request, "freshness") != "cached") {
      monitor.Recheck();
    }
    if (const absl::Status damage = monitor.damage(); !damage.ok()) {
      page->verify_error = engine::MessageOf(damage);
    } else if (GUARD_AGAINST("audit.rebuild-is-no-damage", !view.ptr()->Whole().ok())) {
      // Clients take `"verified": false` for a broken chain.
      return StoreFailure(*request, engine::BackfillError());
    }
    return ShowPage(*page);
  };
}

}  // namespace api
