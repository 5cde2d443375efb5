// `halo apply` and `halo diff`.

#include <csignal>
#include <iostream>

#include <absl/strings/str_format.h>
#include <unistd.h>

#include "api/cli/core/progress.h"
#include "api/cli/core/terminal.h"
#include "api/cli/resources/commands.h"
#include "api/cli/resources/defaults.h"
#include "api/cli/resources/differences.h"
#include "api/cli/resources/plan.h"
#include "api/cli/resources/prune.h"
#include "api/cli/resources/rehearsal.h"
#include "api/cli/resources/tenant_checks.h"
#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api::cli::resources {
namespace {

// Another writer can win this many times before a resource counts as failed.
constexpr int kRoundsAgainstWriters = 10;
constexpr char kSkipped[] = "skipped, because the document has a deleted_time";

void SayInterrupted(int number) {
  constexpr std::string_view kText = "\ninterrupted; run the same command again to finish\n";
  [[maybe_unused]] const ssize_t ignored = write(STDERR_FILENO, kText.data(), kText.size());
  std::signal(number, SIG_DFL);
  std::raise(number);
}

absl::Status CheckLinksExist(const Node& node) {
  for (const Node* other : node.Links()) {
    if (other->live.is_null()) {
      return absl::FailedPreconditionError("it needs " + other->label() +
                                           ", which was not created");
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<Selector> SelectorToPrune(const ApplyFlags& flags) {
  if (flags.prunes != flags.selector.has_value()) {
    return absl::InvalidArgumentError(flags.prunes ? "--prune needs a selector, as in -l repo=fleet"
                                                   : "-l needs --prune");
  }
  if (flags.takes_over && !flags.prunes) {
    return absl::InvalidArgumentError("--take-over needs --prune");
  }
  if (!flags.prunes) {
    return Selector();
  }
  ASSIGN_OR_RETURN(Selector selector, Selector::Parse(*flags.selector));
  if (GUARD_AGAINST("cli.prune-unlabelled", selector.Matches({}))) {
    return absl::InvalidArgumentError(
        "the selector matches resources without labels; --prune needs one such as repo=fleet");
  }
  return selector;
}

const char* ResultOfChange(bool is_restored, bool is_configured) {
  if (is_restored) {
    return is_configured ? "restored and configured" : "restored";
  }
  return is_configured ? "configured" : "unchanged";
}

class Applier {
 public:
  Applier(const ApplyFlags& flags, Format format, std::ostream& out)
      : flags_(flags), format_(format), out_(out) {}

  // Checks all that can be known without a write. It must come first.
  absl::Status Prepare(Access access) {
    ASSIGN_OR_RETURN(selector_, SelectorToPrune(flags_));
    ASSIGN_OR_RETURN(auto documents,
                     ReadDocuments(flags_.files, flags_.is_recursive,
                                   flags_.prunes ? Content::kAllResources : Content::kResources));
    RETURN_IF_ERROR(client_.Open(flags_));
    ASSIGN_OR_RETURN(nodes_, plan_.Make(std::move(documents)));
    RETURN_IF_ERROR(CheckTenants(client_, nodes_, access));
    for (const Node* node : nodes_) {
      if (const absl::Status own = CheckIsOwn(*node); !own.ok()) {
        return node->Refuse(own);
      }
    }
    RETURN_IF_ERROR(rehearsal_.Run(nodes_, access));
    return flags_.prunes ? pruner_.Find(selector_, access) : absl::OkStatus();
  }

  absl::Status Apply() {
    // A shell makes its background jobs ignore the signal.
    if (std::signal(SIGINT, SayInterrupted) == SIG_IGN) {
      std::signal(SIGINT, SIG_IGN);
    }
    absl::Status status = ApplyDocuments();
    if (flags_.prunes) {
      if (GUARD("cli.prune-last", status.ok())) {
        status = pruner_.Delete(span_, format_, out_);
      }
      span_.PrintCommand(client_, flags_);
    }
    return status;
  }

  absl::Status PrintDryRun() {
    for (const Node* node : nodes_) {
      const char* result = IsDeleting(node->document->value) ? kSkipped : "created";
      if (!node->live.is_null()) {
        result = ResultOfChange(IsWaiting(node->live), !defaults_.IsUnchanged(*node));
      }
      PrintPrediction(*node, std::string(result) + " (dry run)");
    }
    for (const JsonValue& resource : pruner_.Resources()) {
      PrintPruned(resource, "pruned (dry run)");
    }
    return Flush(out_);
  }

  // Returns whether there are any.
  absl::StatusOr<bool> PrintDifferences() {
    bool differs = false;
    for (const Node* node : nodes_) {
      JsonObject before = WritablePart(node->live);
      const char* result = node->live.is_null() ? "would be created" : "would change";
      if (IsWaiting(node->live)) {
        before["delete_after"] = ValueAt(node->live, "delete_after");
        result = "would be restored";
      }
      const JsonArray differences = MaskedDifferences(client_, node->kind->kind, before,
                                                      defaults_.Expected(*node), flags_.mask);
      if (!IsDeleting(node->document->value) && (node->live.is_null() || !differences.empty())) {
        PrintPrediction(*node, result, differences);
        differs = true;
      }
    }
    for (const JsonValue& resource : pruner_.Resources()) {
      PrintPruned(resource, "would be pruned");
      differs = true;
    }
    RETURN_IF_ERROR(Flush(out_));
    return differs;
  }

 private:
  // Two repositories may use one name. The one that took the resource would later prune it.
  absl::Status CheckIsOwn(const Node& node) const {
    if (flags_.takes_over || IsDeleting(node.document->value)) {
      return absl::OkStatus();
    }
    const JsonObject& labels = MapAt(node.live, "labels");
    for (const std::string& key : selector_.KeysWithOtherValues(labels)) {
      const JsonValue* wanted = MapAt(node.document->value, "labels").if_contains(key);
      if (wanted == nullptr || *wanted != labels.at(key)) {
        return absl::FailedPreconditionError(absl::StrFormat(
            "it has the label %s=%s, so other files manage it; choose another name, or give "
            "--take-over",
            key, Printable(TextIn(labels, key))));
      }
    }
    return absl::OkStatus();
  }

  void PrintPrediction(const Node& node, const std::string& result,
                       const JsonArray& differences = {}) {
    if (format_ == Format::kJson) {
      JsonObject line{
          {"resource", node.label()}, {"id", ValueAt(node.live, "id")}, {"result", result}};
      if (!flags_.is_dry_run) {
        line["changes"] = differences;
      }
      return PrintJsonLine(line, out_);
    }
    out_ << node.label() << TenantNote(node.tenant(), out_) << " " << result << "\n";
    PrintDifferenceLines(differences, out_);
  }

  void PrintPruned(const JsonValue& resource, const std::string& result) {
    if (format_ != Format::kJson) {
      out_ << LabelWithTenant(resource) << " " << result << "\n";
      return;
    }
    const Kind* kind = *client_.FindKind(TextAt(resource, "kind"));
    PrintPrediction({.kind = kind, .name = FullName(resource), .live = resource}, result);
  }

  absl::Status ApplyDocuments() {
    Progress progress("applying", nodes_.size());
    std::size_t applied = 0;
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      Node& node = *nodes_[i];
      progress.Show(i);
      const absl::StatusOr<const char*> result = ApplyOne(node);
      progress.Clear();
      if (result.ok()) {
        ++applied;
        RETURN_IF_ERROR(PrintOutcome(node.label(), node.live, *result, format_, out_));
        continue;
      }
      absl::Status failure = node.Refuse(result.status());
      if (nodes_.size() == 1) {
        return failure;
      }
      std::cerr << "error: " << PrintableLines(engine::MessageOf(failure)) << "\n";
      if (AffectsAllRequests(result.status())) {
        break;
      }
    }
    return applied == nodes_.size()
               ? absl::OkStatus()
               : absl::FailedPreconditionError(absl::StrFormat(
                     "%d of %d resources were applied%s; the same command is safe to repeat",
                     applied, nodes_.size(), flags_.prunes ? ", and none was pruned" : ""));
  }

  absl::StatusOr<const char*> ApplyOne(Node& node) {
    // The output of `get` has such documents, and applying it must not bring them back.
    if (GUARD_AGAINST("cli.apply-deleting", IsDeleting(node.document->value))) {
      return kSkipped;
    }
    RETURN_IF_ERROR(CheckLinksExist(node));
    bool is_restored = false;
    absl::StatusOr<const char*> result = absl::AbortedError("");
    for (int round = 0; round < kRoundsAgainstWriters && absl::IsAborted(result.status());
         ++round) {
      result = node.live.is_null() ? CreateOne(node) : ChangeOne(node, is_restored);
    }
    return result;
  }

  // This and ChangeOne fail with kAborted if the node needs another round.
  absl::StatusOr<const char*> CreateOne(Node& node) {
    RETURN_IF_ERROR(rehearsal_.CheckUnchanged(node));
    absl::StatusOr<Reply> created = Create(client_, node, node.Wanted());
    if (!created.ok()) {
      if (absl::IsAlreadyExists(created.status())) {
        RETURN_IF_ERROR(plan_.Match(std::array{&node}));
      }
      return node.live.is_null() ? created.status()
                                 : absl::AbortedError("it was created meanwhile");
    }
    span_.Add(*created);
    node.live = std::move(created->body);
    if (!client_.IsOfNamedTenant(node.live)) {
      return absl::PermissionDeniedError(
          "the server ignored --tenant and created it in another tenant; delete it there, and "
          "check the header's name against server.tenant");
    }
    if (const auto own = node.tenant(); !own.empty() && !node.new_tenant.empty() &&
                                        !GUARD("cli.created-elsewhere", own == node.new_tenant)) {
      return absl::PermissionDeniedError("the server ignored its tenancy and created it in " +
                                         projections::TenancyText(own) + "; delete it there");
    }
    return "created";
  }

  absl::StatusOr<const char*> ChangeOne(Node& node, bool& is_restored) {
    if (!IsWaiting(node.live) && defaults_.IsUnchanged(node)) {
      return ResultOfChange(is_restored, false);
    }
    // A list has no tags.
    const std::string path = PathOf(*node.kind, node.live);
    const absl::StatusOr<Reply> current = client_.Get(path);
    if (absl::IsNotFound(current.status()) || (current.ok() && IsDeleting(current->body))) {
      node.live = nullptr;
      return absl::AbortedError("it was deleted meanwhile");
    }
    RETURN_IF_ERROR(current.status());
    node.live = current->body;
    const bool restores = GUARD_AGAINST("cli.apply-restores", IsWaiting(node.live));
    if (!restores && defaults_.IsUnchanged(node)) {
      return ResultOfChange(is_restored, false);
    }
    RETURN_IF_ERROR(CheckIsOwn(node));
    RETURN_IF_ERROR(rehearsal_.CheckUnchanged(node));
    absl::StatusOr<Reply> written =
        restores ? client_.Change("POST", "resources/" + PercentEncode(node.id()) + "/restore",
                                  JsonObject(), current->etag)
                 : client_.Change("PATCH", path, node.Wanted(), current->etag);
    if (absl::IsNotFound(written.status()) || absl::IsAlreadyExists(written.status())) {
      return absl::AbortedError(written.status().message());
    }
    RETURN_IF_ERROR(written.status());
    span_.Add(*written, current->etag);
    node.live = std::move(written->body);
    if (restores) {
      is_restored = true;
      return absl::AbortedError("it was restored, but not yet compared with the document");
    }
    return ResultOfChange(is_restored, true);
  }

  const ApplyFlags& flags_;
  const Format format_;
  std::ostream& out_;
  ResourceClient client_;
  Plan plan_{client_, Plan::Purpose::kApply};
  Selector selector_;  // It is empty without --prune.
  std::vector<Node*> nodes_;
  SpecDefaults defaults_{client_};
  Rehearsal rehearsal_{client_, plan_, defaults_, flags_};
  Pruner pruner_{client_, nodes_};
  UndoSpan span_;
};

}  // namespace

absl::Status Apply(const ApplyFlags& flags, Format format, std::ostream& out) {
  Applier applier(flags, format, out);
  RETURN_IF_ERROR(applier.Prepare(Access::kEdit));
  return GUARD_AGAINST("cli.apply-dry-run", flags.is_dry_run) ? applier.PrintDryRun()
                                                              : applier.Apply();
}

absl::Status Diff(const ApplyFlags& flags, Format format, std::ostream& out) {
  Applier applier(flags, format, out);
  const absl::Status prepared = applier.Prepare(Access::kResources);
  const absl::StatusOr<bool> differs = prepared.ok() ? applier.PrintDifferences() : prepared;
  if (!differs.ok()) {
    return absl::InvalidArgumentError(differs.status().message());
  }
  return *differs ? absl::AbortedError("") : absl::OkStatus();
}

}  // namespace api::cli::resources
