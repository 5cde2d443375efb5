#include <string>
#include <utility>

#include "api/control/audit_page.h"
#include "api/control/handlers.h"
#include "api/json.h"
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
  json.Key("total").Uint(page.total);
  json.Key("verified").Bool(page.verify_error.empty());
  if (!page.verify_error.empty()) {
    json.Key("verifyError").String(page.verify_error);
  }
  json.Key("head").String(page.head);
  json.EndObject();
  return response;
}

}  // namespace

std::optional<Response> CheckAuditQuery(const Call& call) {
  const absl::Status status = ParseAuditQuery(*call.request).status();
  return status.ok() ? std::nullopt : std::optional(ControlError(400, engine::MessageOf(status)));
}

ReadAnswer ListAudit(Store& store, const Call& call, const LatestView& view) {
  return [&store, view, request = call.request](const auto& /*gone*/) {
    const auto page =
        ReadAuditPage(*ParseAuditQuery(*request), *view.ptr()->Find(schemas::kAuditStream),
                      store.journal(), request->deadline());
    return page.ok() ? ShowPage(*page) : StoreFailure(*request, page.status());
  };
}

}  // namespace api
