#include "api/control/scim/stored_mode.h"

#include "api/control/shared/documents.h"
#include "api/control/shared/provisioning.h"
#include "engine/base/ticker.h"

namespace api {
namespace {

absl::Status WriteScimMode(Store& store, bool is_authoritative) {
  ASSIGN_OR_RETURN(const bool is_stored, IsStoredAsAuthoritative(*store.main().Last()));
  if (is_stored == is_authoritative) {
    return absl::OkStatus();
  }
  const engine::DocumentId id = AuthoritativeDocumentId();
  return WriteUnderLease(store, id.kind,
                         std::bind_front(ProposeDocumentBody, id, is_authoritative ? "{}" : ""),
                         engine::Deadline::After(std::chrono::seconds(2)));
}

}  // namespace

void RecordScimMode(Host& host, bool is_authoritative) {
  host.Keep<engine::Ticker>("scim-mode", std::chrono::seconds(1),
                            [&store = host.store, is_authoritative, is_done = false]() mutable {
                              is_done = is_done || WriteScimMode(store, is_authoritative).ok();
                            });
}

}  // namespace api
