#include "api/cli/resources/rehearsal.h"

#include <algorithm>
#include <cstdlib>
#include <iostream>

#include <absl/strings/str_format.h>

#include "api/cli/core/report.h"
#include "api/cli/core/terminal.h"
#include "api/cli/resources/deletion_forecast.h"
#include "api/cli/resources/history.h"
#include "api/cli/resources/waiting_owner.h"
#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api::cli::resources {
namespace {

constexpr std::size_t kLaterChangesShown = 5;
constexpr char kUnusedId[] = "00000000-0000-7000-8000-000000000000";

// Whether the same run has yet to create or restore the resource.
bool IsYetToCome(const Node* node) {
  return node != nullptr && node->document != nullptr &&
         (node->live.is_null() || IsWaiting(node->live));
}

bool IsLinkYetToCome(const std::pair<std::string, Node*>& link) {
  return IsYetToCome(link.second);
}

// Returns the node or an owner of it that waits for its deletion and that no document restores.
const Node* LeftWaiting(const Node* node) {
  while (node != nullptr && (node->document != nullptr || !IsWaiting(node->live))) {
    node = node->owner;
  }
  return node;
}

}  // namespace

absl::Status Rehearsal::Run(const std::vector<Node*>& nodes, Access access) {
  only_reads_ = access == Access::kResources;
  for (const Node* node : nodes) {
    if (IsWaiting(node->live)) {
      restored_ids_.insert(node->id());
    }
  }
  std::vector<std::string> failures;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    Node& node = *nodes[i];
    progress_.Show(i);
    const absl::Status status = Check(node);
    if (!GUARD("cli.rehearsal", status.ok())) {
      failures.push_back(engine::MessageOf(node.Refuse(status)));
    }
    if (AffectsAllRequests(status)) {
      break;
    }
  }
  progress_.Clear();
  if (failures.empty()) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(JoinTexts(failures, "\nerror: ") +
                                       (nodes.size() > 1 ? "\nnothing was changed" : ""));
}

absl::Status Rehearsal::Check(Node& node) {
  if (IsDeleting(node.document->value)) {
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(defaults_.CheckFieldsAreListed(node));
  RETURN_IF_ERROR(CheckOwners(node));
  WarnOfDeletions(node);
  if (!IsWaiting(node.live) && defaults_.IsUnchanged(node)) {
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(CheckUnchanged(node));
  if (!client_.has_dry_runs()) {
    return defaults_.Validate(node);
  }
  if (!only_reads_ || !client_.LacksRight(Access::kEdit, *node.kind)) {
    absl::Status status = node.live.is_null() ? AskAboutCreate(node) : AskAboutPatch(node);
    if (!only_reads_ || !absl::IsPermissionDenied(status)) {
      return client_.has_dry_runs() ? status : defaults_.Validate(node);
    }
  }
  return defaults_.Validate(node);
}

// A diff needs no dry run, so only Halo's verdict on a document fails it. Other documents may still
// be allowed after a 403.
bool Rehearsal::GivesUpAfter(const absl::Status& answer) {
  if (!only_reads_ || answer.ok() || absl::IsPermissionDenied(answer) ||
      client_.was_dry_run_judged()) {
    return false;
  }
  WarnOnce("the server has not checked the changes, because a dry run failed: " +
           engine::MessageOf(answer));
  client_.GiveUpDryRuns();
  return true;
}

absl::Status Rehearsal::CheckOwners(const Node& node) {
  if (const Node* owner = LeftWaiting(node.owner); !GUARD("cli.waiting-owner", owner == nullptr)) {
    return RefuseForOwner(owner->label(), owner->live);
  }
  const Node* owner = node.owner;
  // An owner with a document has its own turn, and the plan has read all there is of a root.
  const bool is_known =
      owner == nullptr || owner->document != nullptr || staying_owners_.contains(owner) ||
      (owner->kind->is_root() && !client_.LacksRight(Access::kResources, *owner->kind));
  return GUARD("cli.unnamed-owner", is_known) ? absl::OkStatus() : CheckUnknownOwners(node);
}

// The plan lacks the owners that no document names, and those that the caller cannot read.
absl::Status Rehearsal::CheckUnknownOwners(const Node& node) {
  const auto waiting = FindWaitingOwner(client_, node.owner->id(), restored_ids_);
  if (waiting.ok() && !waiting->is_null()) {
    return RefuseForOwner(LabelOf(*waiting), *waiting);
  }
  if (!waiting.ok()) {
    // To create or restore a resource holds back the deletion of its owners.
    if (IsYetToCome(&node) || !client_.has_dry_runs()) {
      return absl::OkStatus();
    }
    absl::Status answer = AskWhetherOwnersStay(client_, node.id());
    const std::string why = engine::MessageOf(answer);
    const auto is_named = [&why](const std::string& id) {
      return why.find(id) != std::string::npos;
    };
    if (!answer.ok() && !absl::IsPermissionDenied(answer) && !GivesUpAfter(answer) &&
        std::ranges::none_of(restored_ids_, is_named)) {
      return answer;
    }
  }
  staying_owners_.insert(node.owner);
  return absl::OkStatus();
}

absl::Status Rehearsal::RefuseForOwner(const std::string& label, const JsonValue& owner) const {
  return absl::FailedPreconditionError(
      absl::StrFormat("it needs %s, which is in no file, and %s; to keep both, run: %s", label,
                      WaitingNote(owner), RestoreCommand(owner, flags_)));
}

// The server validates a spec before it looks for the owner and the targets. While one of those is
// missing, only its verdict on the spec counts.
absl::Status Rehearsal::AskAboutCreate(Node& node) {
  Node trial = node;
  Node owner;
  if (node.owner != nullptr && node.owner->live.is_null()) {
    owner.kind = node.owner->kind;
    owner.live = JsonObject{{"id", kUnusedId}};
    trial.owner = &owner;
  }
  const bool is_whole =
      std::erase_if(trial.references, IsLinkYetToCome) == 0 && !IsYetToCome(node.owner);
  const absl::StatusOr<Reply> reply = Create(client_, trial, trial.Wanted(), /*is_dry_run=*/true);
  if (reply.ok()) {
    node.rehearsed_tenant = TenancyAt(reply->body, "tenancy");
    return absl::OkStatus();
  }
  if (GivesUpAfter(reply.status())) {
    return absl::OkStatus();
  }
  if (!is_whole) {
    const bool is_about_spec =
        engine::MessageOf(reply.status()).find("match the schema") != std::string::npos;
    return is_about_spec || absl::IsUnavailable(reply.status()) ? reply.status() : absl::OkStatus();
  }
  // Another run may have created it since the plan was made.
  if (absl::IsAlreadyExists(reply.status())) {
    RETURN_IF_ERROR(plan_.Match(std::array{&node}));
  }
  if (node.live.is_null()) {
    return reply.status();
  }
  return Check(node);
}

absl::Status Rehearsal::AskAboutPatch(const Node& node) {
  JsonObject body = node.Wanted();
  if (std::ranges::any_of(node.references, IsLinkYetToCome)) {
    body.erase("references");
  }
  const absl::Status status =
      client_.Change("PATCH", PathOf(*node.kind, node.live) + "?dryRun=All", body).status();
  // The write deals with a resource that was deleted meanwhile.
  return GivesUpAfter(status) || absl::IsNotFound(status) || absl::IsAlreadyExists(status)
             ? absl::OkStatus()
             : status;
}

absl::Status Rehearsal::CheckUnchanged(const Node& node) {
  const JsonValue& document = node.document->value;
  // The generation is text if it comes from YAML.
  const double generation = std::max(NumberAt(document, "generation"),
                                     std::strtod(TextAt(document, "generation").c_str(), nullptr));
  if (generation <= 0) {
    return absl::OkStatus();
  }
  std::string why;
  if (node.live.is_null()) {
    ASSIGN_OR_RETURN(const bool is_copy, IsOfAnotherServer(TextAt(document, "id")));
    why = is_copy ? "" : "the document has a generation, but its resource no longer exists";
  } else if (TextOr(document, "id", node.id()) != node.id()) {
    why = "the document's generation is that of another resource with this name";
  } else if (!GUARD("cli.stale-document", generation == NumberAt(node.live, "generation"))) {
    why = absl::StrFormat("it has changed since the document's generation %.0f%s", generation,
                          ChangesSince(node, generation));
  } else if (IsWaiting(node.live) && !IsWaiting(document)) {
    why = WaitingNote(node.live);
  }
  return why.empty() ? absl::OkStatus()
                     : absl::FailedPreconditionError(
                           why +
                           "\n  export it again, or delete `generation` from the document "
                           "to apply it anyway");
}

// A resource that this server has deleted still has a history.
absl::StatusOr<bool> Rehearsal::IsOfAnotherServer(const std::string& id) {
  if (id.empty() || foreign_ids_.contains(id)) {
    return !id.empty();
  }
  const absl::Status known =
      client_.Get("resources/" + PercentEncode(id) + "/history?limit=1").status();
  if (!absl::IsNotFound(known)) {
    RETURN_IF_ERROR(known);
    return false;
  }
  foreign_ids_.insert(id);
  return true;
}

std::string Rehearsal::ChangesSince(const Node& node, double generation) {
  std::size_t count = 0;
  const auto is_last = [&](const JsonValue& item) {
    const double own = NumberAt(item, "generation");
    return ++count > kLaterChangesShown || (own > 0 && own <= generation);
  };
  const JsonValue history =
      ReadHistory(client_, PathOf(*node.kind, node.live), is_last).value_or(nullptr);
  const JsonArray& items = ListAt(history, "items");
  std::string lines;
  for (std::size_t i = 0; i < items.size(); ++i) {
    if (NumberAt(items[i], "generation") <= generation) {
      continue;
    }
    if (i == kLaterChangesShown) {
      return lines + "\n  `halo history` shows the earlier changes";
    }
    const std::string summary = Printable(SummaryOf(client_, items, i, flags_.mask));
    absl::StrAppendFormat(&lines, "\n  %s at %s: %s", Cell(items[i], "actor"),
                          Cell(items[i], "time"),
                          summary.empty() ? Cell(items[i], "action") : summary);
  }
  return lines;
}

void Rehearsal::WarnOfDeletions(const Node& node) {
  if (node.live.is_null() && !node.namesake.is_null()) {
    // A resource keeps its name while its deletion waits.
    const bool has_delay = CanBeDelayed(*node.kind, client_.kinds());
    WarnOnce(absl::StrFormat(
        "%s: a resource of this name is being deleted (by %s at %s), so apply creates a second "
        "one\n  to get the first back, %s and run: %s",
        node.label(), Cell(node.namesake, "deleted_by"), Cell(node.namesake, "deleted_time"),
        has_delay ? "have an admin delete the second with --now" : "delete the second",
        RestoreCommand(node.namesake, flags_)));
  }
  for (const auto& reference : node.references) {
    if (const Node* target = LeftWaiting(reference.second)) {
      WarnOnce(absl::StrFormat("a reference of %s needs %s, and %s; to keep it, run: %s",
                               node.label(), target->label(), WaitingNote(target->live),
                               RestoreCommand(target->live, flags_)));
    }
  }
}

void Rehearsal::WarnOnce(const std::string& warning) {
  if (warnings_.insert(warning).second) {
    progress_.Clear();
    std::cerr << "warning: " << PrintableLines(warning) << "\n";
  }
}

}  // namespace api::cli::resources
