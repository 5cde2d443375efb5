// `halo delete`.

#include <algorithm>
#include <iostream>

#include <absl/strings/str_format.h>

#include "api/cli/core/progress.h"
#include "api/cli/core/terminal.h"
#include "api/cli/resources/commands.h"
#include "api/cli/resources/deletion_forecast.h"
#include "api/cli/resources/pause.h"
#include "api/cli/resources/plan.h"
#include "api/cli/resources/tenant_checks.h"
#include "api/common/json_path.h"
#include "api/dispatch/intent.h"
#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"
#include "engine/base/utf8.h"

namespace api::cli::resources {
namespace {

struct Doomed {
  std::string label;
  const Kind* kind;
  JsonValue resource;
  std::string root_id = {};  // If it is set, the resource is left to the deletion of this owner.
};

// Returns the id of the highest owner in the files whose deletion may wait and takes the node
// along. The node must share that delay, so that a restore keeps it.
std::string WaitingOwnerOf(const Node& node, DeletionForecast& forecast) {
  std::string root;
  if (IsDeleting(node.live) || IsWaiting(node.live)) {
    return root;
  }
  for (const Node* at = &node; at->owner != nullptr; at = at->owner) {
    const Node& owner = *at->owner;
    if (owner.live.is_null() || !Cascades(*at->kind)) {
      break;
    }
    if (owner.document != nullptr && forecast.MayWait(*owner.kind, owner.live)) {
      root = owner.id();
    }
  }
  return root;
}

absl::StatusOr<std::vector<Doomed>> DoomedByFiles(ResourceClient& client,
                                                  const DeleteFlags& flags) {
  ASSIGN_OR_RETURN(auto documents, ReadDocuments(flags.files, flags.is_recursive));
  Plan plan(client, Plan::Purpose::kDelete, flags.forces);
  ASSIGN_OR_RETURN(const std::vector<Node*> nodes, plan.Make(std::move(documents)));
  std::vector<Doomed> doomed;
  DeletionForecast forecast(client);
  const bool is_at_once = GUARD("cli.delete-with-owner", flags.skips_delay || flags.forces);
  for (const Node* node : nodes) {
    if (!node->live.is_null()) {
      doomed.push_back({node->label(), node->kind, node->live,
                        is_at_once ? "" : WaitingOwnerOf(*node, forecast)});
    } else if (!flags.ignores_missing) {
      return node->document->Refuse(
          "", absl::StrFormat("there is no %s, so nothing was deleted; --ignore-not-found skips it",
                              node->label()));
    }
  }
  return doomed;
}

absl::StatusOr<std::vector<Doomed>> DoomedByName(ResourceClient& client, const DeleteFlags& flags) {
  ASSIGN_OR_RETURN(const Targets targets, ReadTargets(client, flags));
  if (GUARD_AGAINST("cli.delete-all", targets.names.empty() && targets.search.empty())) {
    return absl::InvalidArgumentError("name the resources to delete, or give -l or --search");
  }
  Lookup lookup{.takes_prefix = false, .skips_missing = flags.ignores_missing};
  // A stuck resource may have passed its name on, and --force must not hit the new one.
  if (GUARD_AGAINST("cli.force-namesake", flags.forces)) {
    lookup.preferred.clear();
  }
  ASSIGN_OR_RETURN(const JsonArray items, FindTargets(client, targets, lookup));
  std::vector<Doomed> doomed;
  for (const JsonValue& item : items) {
    doomed.push_back({LabelOf(item), targets.kind, item});
  }
  if (doomed.empty() && !flags.ignores_missing) {
    std::cerr << "no " << Printable(targets.kind->plural) << " found\n";
  }
  return doomed;
}

absl::StatusOr<const char*> DeleteOne(ResourceClient& client, Doomed& doomed,
                                      const DeleteFlags& flags) {
  const std::string path = PathOf(*doomed.kind, doomed.resource);
  // Only an admin may skip a delay, so --force asks for that only where there is one.
  const bool skips_delay =
      flags.skips_delay ||
      (flags.forces &&
       IsWaiting(client.Change("DELETE", path + "?dryRun=All", nullptr).value_or(Reply()).body));
  const absl::StatusOr<Reply> reply =
      client.Change("DELETE", path + (skips_delay ? "?now=true" : ""), nullptr);
  if (reply.ok() && IsWaiting(reply->body)) {
    doomed.resource = reply->body;
    return "scheduled";
  }
  doomed.resource.as_object().erase("delete_after");
  absl::Status status = reply.status();
  // The answer does not say whether the resource is still there.
  if (status.ok() && flags.forces) {
    const JsonValue body = JsonObject{{"reason", flags.reason}};
    status = client.Change("POST", path + "/force-delete", body).status();
  } else if (status.ok()) {
    status = client.Get(path + "?fields=id").status();
  }
  if (absl::IsNotFound(status)) {
    return "deleted";
  }
  RETURN_IF_ERROR(status);
  return flags.forces ? "force-deleted" : "is being deleted";
}

// For a single resource, the server's refusal comes early enough.
absl::Status CheckForPauses(ResourceClient& client, const std::vector<Doomed>& all) {
  JsonArray resources;
  for (const Doomed& one : all) {
    resources.push_back(one.resource);
  }
  const absl::Status status =
      all.size() > 1 ? CheckNoneIsPaused(client, resources) : absl::OkStatus();
  return status.ok()
             ? status
             : absl::Status(status.code(), engine::MessageOf(status) + "\nnothing was deleted");
}

absl::Status CheckDeleteFlags(const DeleteFlags& flags) {
  if (flags.forces && engine::Trim(flags.reason, " \t\r\n").empty()) {
    return absl::InvalidArgumentError("--force needs --reason");
  }
  // The server would refuse the reason only after the deletion has begun.
  if (!engine::IsUtf8(flags.reason) || engine::CountCharacters(flags.reason) > 1024) {
    return absl::InvalidArgumentError("--reason must be UTF-8 of at most 1,024 characters");
  }
  return CheckNamesOrFiles(flags, flags);
}

}  // namespace

absl::Status Delete(const DeleteFlags& flags, Format format, std::ostream& out) {
  RETURN_IF_ERROR(CheckDeleteFlags(flags));
  ClientFlags connection = flags;
  // The body of a force-delete takes a longer reason than the header does.
  if (flags.forces && flags.reason.size() > kMaxChangeReasonBytes) {
    connection.reason.clear();
  }
  ResourceClient client;
  RETURN_IF_ERROR(client.Open(connection));
  ASSIGN_OR_RETURN(std::vector<Doomed> all,
                   (flags.files.empty() ? DoomedByName : DoomedByFiles)(client, flags));
  // The server would refuse --force only after the deletion has begun.
  if (flags.forces && !all.empty() &&
      GUARD_AGAINST("cli.force-granted", client.LacksRight(Access::kForceDelete, *all[0].kind))) {
    return absl::PermissionDeniedError("your grants do not allow --force, so nothing was deleted");
  }
  for (const Doomed& one : all) {
    const absl::Status granted =
        CheckGrants(client, Access::kEdit, *one.kind, TenancyAt(one.resource, "tenancy"));
    if (!GUARD("cli.delete-granted", granted.ok())) {
      return absl::PermissionDeniedError(
          absl::StrFormat("%s: %s, so nothing was deleted", one.label, engine::MessageOf(granted)));
    }
  }
  RETURN_IF_ERROR(CheckForPauses(client, all));
  Progress progress("deleting", all.size());
  std::size_t deleted = 0;
  std::map<std::string, std::vector<Doomed*>> left_to;
  for (Doomed& one : all) {
    left_to[one.root_id].push_back(&one);
  }
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (!all[i].root_id.empty()) {
      continue;
    }
    progress.Show(i);
    const absl::StatusOr<const char*> result = DeleteOne(client, all[i], flags);
    progress.Clear();
    if (result.ok()) {
      for (Doomed* child : left_to[TextAt(all[i].resource, "id")]) {
        ++deleted;
        child->resource.as_object()["delete_after"] = ValueAt(all[i].resource, "delete_after");
        RETURN_IF_ERROR(PrintOutcome(child->label, child->resource, *result, format, out));
      }
      ++deleted;
      RETURN_IF_ERROR(PrintOutcome(all[i].label, all[i].resource, *result, format, out));
      if (IsWaiting(all[i].resource)) {
        std::cerr << "to take this back: " << RestoreCommand(all[i].resource, flags) << "\n";
      }
      continue;
    }
    const std::string failure = all[i].label + ": " + engine::MessageOf(result.status());
    if (all.size() == 1) {
      return absl::FailedPreconditionError(failure);
    }
    std::cerr << "error: " << PrintableLines(failure) << "\n";
    if (AffectsAllRequests(result.status())) {
      break;
    }
  }
  return deleted == all.size() ? absl::OkStatus()
                               : absl::FailedPreconditionError(absl::StrFormat(
                                     "%d of %d resources were deleted", deleted, all.size()));
}

}  // namespace api::cli::resources
