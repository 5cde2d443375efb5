#include "api/cli/resources/waiting_owner.h"

#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "engine/base/status_macros.h"

namespace api::cli::resources {

absl::StatusOr<JsonValue> FindWaitingOwner(ResourceClient& client, std::string owner_id,
                                           const std::set<std::string>& ignored) {
  while (!owner_id.empty()) {
    ASSIGN_OR_RETURN(Reply owner, client.Get("resources/" + PercentEncode(owner_id)));
    if (IsWaiting(owner.body) && !ignored.contains(owner_id)) {
      return std::move(owner.body);
    }
    owner_id = TextAt(owner.body, "owner_references.id");
  }
  return JsonValue();
}

absl::Status AskWhetherOwnersStay(ResourceClient& client, const std::string& id) {
  const std::string path = "resources/" + PercentEncode(id) + "/restore?dryRun=All";
  return client.Change("POST", path, JsonObject()).status();
}

}  // namespace api::cli::resources
