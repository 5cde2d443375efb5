// `halo restore`.

#include <iostream>

#include <absl/strings/str_format.h>

#include "api/cli/core/report.h"
#include "api/cli/core/terminal.h"
#include "api/cli/resources/preview.h"
#include "api/cli/resources/removed.h"
#include "api/cli/resources/waiting_owner.h"
#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace api::cli::resources {
namespace {

void PrintDeleted(const JsonValue& list, std::ostream& out) {
  JsonArray items = ListAt(list, "items");
  for (JsonValue& item : items) {
    item.as_object()["name"] = FullName(item) + TenantNote(TenancyAt(item, "tenancy"), out);
    item.as_object().emplace("deleted_time", TextAt(item, "delete_after"));
    item.as_object().emplace("deleted_by", TextAt(item, "delete_requested_by"));
  }
  PrintList(items,
            {{"NAME", "name"},
             {"STATE", "state"},
             {"DELETED", "deleted_time"},
             {"BY", "deleted_by"},
             {"ID", "id"}},
            "nothing to restore", out);
  if (!FlagAt(list, "complete")) {
    out << "older removals are not shown; a name finds them too\n";
  }
}

void PrintRestore(const JsonValue& deleted, const JsonValue& restored, const char* result,
                  Format format, std::ostream& out) {
  if (format == Format::kJson) {
    PrintJsonLine(JsonObject{{"resource", LabelOf(deleted)},
                             {"id", ValueAt(deleted, "id")},
                             {"result", result},
                             {"restored_with", ValueAt(restored, "restored_with")}},
                  out);
  } else {
    out << LabelOf(deleted) << TenantNote(TenancyAt(deleted, "tenancy"), out) << " " << result
        << "\n";
  }
}

void PrintRestorePreview(const JsonValue& deleted, const JsonValue& restored, Format format,
                         std::ostream& out) {
  PrintRestore(deleted, restored, "would be restored", format, out);
  if (format == Format::kJson) {
    return;
  }
  out << "  " << DeletionNote(deleted) << "\n";
  const JsonArray& children = ListAt(restored, "restored_with.items");
  for (const JsonValue& child : children) {
    out << "+ " << LabelOf(child) << "\n";
  }
  const auto total = static_cast<std::size_t>(NumberAt(restored, "restored_with.total"));
  if (total > children.size()) {
    out << "+ " << total - children.size() << " more\n";
  }
  out << (IsWaiting(deleted) ? "" : kRestoreWarning);
}

absl::Status CheckNoOwnerWaits(ResourceClient& client, const JsonValue& resource,
                               const RestoreFlags& flags) {
  const auto owner = FindWaitingOwner(client, TextAt(resource, "owner_references.id"));
  if (!owner.ok()) {
    return AskWhetherOwnersStay(client, TextAt(resource, "id"));
  }
  if (GUARD("cli.restore-owner", owner->is_null())) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(
      absl::StrFormat("%s belongs to %s, and %s; to keep both, run: %s", LabelOf(resource),
                      LabelOf(*owner), WaitingNote(*owner), RestoreCommand(*owner, flags)));
}

// A repeated command finds the resource active, which is no failure.
absl::Status SayNotDeleted(ResourceClient& client, const Targets& targets,
                           const RestoreFlags& flags, Format format, std::ostream& out) {
  const auto active = FindTargets(client, targets, {.takes_prefix = false, .skips_missing = true});
  RETURN_IF_ERROR(active.status());
  if (active->empty() || IsDeleting(active->front())) {
    return absl::NotFoundError(absl::StrFormat(
        "no deleted %s has the whole name or id \"%s\", or compaction has removed it; `halo "
        "restore %s` lists them",
        targets.kind->kind, Printable(targets.names.front()), targets.kind->plural));
  }
  RETURN_IF_ERROR(CheckNoOwnerWaits(client, active->front(), flags));
  return PrintOutcome(LabelOf(active->front()), active->front(), "is not deleted", format, out);
}

}  // namespace

absl::Status Restore(const RestoreFlags& flags, Format format, std::ostream& out) {
  ResourceClient client;
  RETURN_IF_ERROR(client.Open(flags));
  ASSIGN_OR_RETURN(const Targets targets, ReadTargets(client, flags));
  if (targets.names.empty() && !flags.is_confirmed) {
    ASSIGN_OR_RETURN(Deleted all, ListDeleted(client, *targets.kind,
                                              targets.owner.empty() ? "" : targets.owner + "/"));
    const JsonValue list =
        JsonObject{{"items", std::move(all.items)}, {"complete", all.is_complete}};
    return PrintResult(list, format, out, PrintDeleted);
  }
  if (targets.names.size() != 1) {
    return absl::InvalidArgumentError("name one resource, as in `halo restore cluster prod`");
  }
  ASSIGN_OR_RETURN(const JsonValue deleted,
                   FindDeleted(client, *targets.kind, targets.names.front()));
  if (deleted.is_null()) {
    return SayNotDeleted(client, targets, flags, format, out);
  }
  const std::string path = "resources/" + PercentEncode(TextAt(deleted, "id"));
  std::string etag = TextAt(deleted, "etag");
  if (etag.empty()) {
    etag = client.Get(path + "?fields=id").value_or(Reply()).etag;
  }
  ASSIGN_OR_RETURN(const Reply planned,
                   client.Change("POST", path + "/restore?dryRun=All", JsonObject()));
  const auto preview = std::bind_front(PrintRestorePreview, deleted, planned.body);
  if (const auto goes_on = PreviewAndAsk(flags, preview, format, out); !goes_on.value_or(false)) {
    return goes_on.status();
  }
  ASSIGN_OR_RETURN(const Reply done, client.Change("POST", path + "/restore", JsonObject(), etag));
  // The restore is a change below the owner, so it holds the owner's deletion back.
  const auto owner = FindWaitingOwner(client, TextAt(deleted, "owner_references.id"));
  if (owner.ok() && !owner->is_null()) {
    std::cerr << "warning: restore the owner " << LabelOf(*owner) << " too; " << WaitingNote(*owner)
              << "\n";
  }
  PrintRestore(deleted, done.body, "restored", format, out);
  return Flush(out);
}

}  // namespace api::cli::resources
