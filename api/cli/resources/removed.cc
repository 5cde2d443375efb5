#include "api/cli/resources/removed.h"

#include <algorithm>

#include <absl/strings/str_format.h>

#include "api/cli/core/report.h"
#include "api/cli/core/terminal.h"
#include "api/common/json_path.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"

namespace api::cli::resources {
namespace {

absl::StatusOr<std::string> IdOfOwner(ResourceClient& client, const Kind& kind,
                                      const std::string& typed) {
  if (kind.is_root()) {
    return absl::InvalidArgumentError(absl::StrFormat("a %s has no owner", kind.kind));
  }
  ASSIGN_OR_RETURN(const Kind* above, client.FindKind(kind.parent_kind));
  const auto found = FindOwner(client, *above, typed, {.takes_prefix = false});
  if (absl::IsNotFound(found.status())) {
    ASSIGN_OR_RETURN(const JsonValue removed, FindDeleted(client, *above, typed));
    if (!removed.is_null()) {
      return TextAt(removed, "id");
    }
  }
  RETURN_IF_ERROR(found.status());
  return TextAt(*found, "id");
}

absl::Status AddRemoved(ResourceClient& client, const std::string& query, Deleted& deleted) {
  ASSIGN_OR_RETURN(const Reply reply, client.Get("resources/removed?" + query));
  for (const JsonValue& removal : ListAt(reply.body, "items")) {
    if (!client.IsOfNamedTenant(ValueAt(removal, "resource"))) {
      return absl::PermissionDeniedError(kTenantIgnored);
    }
    JsonObject resource = MapAt(removal, "resource");
    resource.emplace("deleted_time", TextAt(removal, "time"));
    resource.emplace("deleted_by", TextAt(removal, "actor"));
    resource["state"] = "removed";
    resource["etag"] = absl::StrFormat("\"%.0f-0\"", NumberAt(removal, "position"));
    deleted.items.emplace_back(std::move(resource));
  }
  deleted.is_complete = deleted.is_complete && FlagAt(reply.body, "complete");
  return absl::OkStatus();
}

absl::Status AddWaiting(ResourceClient& client, const Kind& kind, const std::string& search,
                        Deleted& deleted) {
  ASSIGN_OR_RETURN(Found found, client.List(kind.plural, {.search = search, .is_brief = true}));
  for (JsonValue& item : found.items) {
    if (IsWaiting(item)) {
      item.as_object()["state"] = "waiting";
      deleted.items.insert(deleted.items.begin(), std::move(item));
    }
  }
  return absl::OkStatus();
}

// A waiting resource still holds its name, so no namesake in its place could be restored.
bool IsHeldByFirst(const JsonArray& items) {
  return IsWaiting(items.front()) && !AreOfSeveralTenants(items) &&
         std::ranges::all_of(items, [&items](const JsonValue& item) {
           return TextAt(item, "owner_references.id") ==
                  TextAt(items.front(), "owner_references.id");
         });
}

}  // namespace

absl::StatusOr<Deleted> ListDeleted(ResourceClient& client, const Kind& kind,
                                    const std::string& typed) {
  const std::size_t slash = typed.rfind('/');
  const std::string name = typed.substr(slash + 1);
  std::string search;
  std::string owner;
  if (slash != std::string::npos) {
    ASSIGN_OR_RETURN(owner, IdOfOwner(client, kind, typed.substr(0, slash)));
    search = SearchBoth(search, "owner_id = " + SearchText(owner));
  }
  if (!name.empty()) {
    const std::string text = SearchText(name);
    search = SearchBoth(search, absl::StrFormat("(name = %s or id = %s)", text, text));
  }
  ASSIGN_OR_RETURN(Found found,
                   client.List(kind.plural, {SearchBoth("deleted_time is not null", search)}));
  Deleted deleted{std::move(found.items)};
  for (JsonValue& item : deleted.items) {
    item.as_object()["state"] = "deleting";
  }
  RETURN_IF_ERROR(AddRemoved(
      client,
      EncodeForm({{"kind", kind.kind}, {"name", name}, {"owner_id", owner}, {"limit", "100"}}),
      deleted));
  // A resource that was removed between the two requests is in both answers.
  std::set<std::string> ids;
  JsonArray once;
  for (auto item = deleted.items.rbegin(); item != deleted.items.rend(); ++item) {
    if (ids.insert(TextAt(*item, "id")).second) {
      once.push_back(std::move(*item));
    }
  }
  std::ranges::stable_sort(once, std::greater<>(), [](const JsonValue& item) {
    return engine::ParseTimestamp(TextAt(item, "deleted_time"));
  });
  deleted.items = std::move(once);
  RETURN_IF_ERROR(AddWaiting(client, kind, search, deleted));
  RETURN_IF_ERROR(AddNames(client, "", deleted.items));
  return deleted;
}

std::string DeletionNote(const JsonValue& item) {
  return IsWaiting(item) ? WaitingNote(item)
                         : absl::StrFormat("deleted at %s by %s", Cell(item, "deleted_time"),
                                           Cell(item, "deleted_by"));
}

absl::StatusOr<JsonValue> FindDeleted(ResourceClient& client, const Kind& kind,
                                      const std::string& typed) {
  if (typed.empty() || typed.ends_with('/')) {
    return absl::InvalidArgumentError("a name must not be empty");
  }
  ASSIGN_OR_RETURN(Deleted deleted, ListDeleted(client, kind, typed));
  if (deleted.items.size() <= 1 || IsHeldByFirst(deleted.items)) {
    return deleted.items.empty() ? JsonValue() : std::move(deleted.items.front());
  }
  std::string message = absl::StrFormat(
      "%s \"%s\" is ambiguous; give %sthe id of one of these:", engine::LowerCase(kind.kind),
      Printable(typed), AreOfSeveralTenants(deleted.items) ? "the --tenant or " : "");
  for (const JsonValue& item : deleted.items) {
    const std::string tenant = Cell(item, "tenancy");
    absl::StrAppendFormat(&message, "\n  %s  %s%s%s  %s", FullName(item), TextAt(item, "id"),
                          tenant.empty() ? "" : "  ", tenant, DeletionNote(item));
  }
  return absl::FailedPreconditionError(message);
}

}  // namespace api::cli::resources
