// `halo apply` and `halo diff`.

#include <csignal>
#include <iostream>

#include <absl/strings/str_format.h>
#include <unistd.h>

#include "api/cli/progress.h"
#include "api/cli/resources/commands.h"
#include "api/cli/resources/defaults.h"
#include "api/cli/resources/differences.h"
#include "api/cli/resources/plan.h"
#include "api/cli/resources/tenant_checks.h"
#include "api/cli/terminal.h"
#include "api/common/json_path.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api::cli::resources {
namespace {

// Another writer can win this many times before a resource counts as failed.
constexpr int kRoundsAgainstWriters = 10;

void SayInterrupted(int number) {
  constexpr std::string_view kText = "\ninterrupted; run the same command again to finish\n";
  [[maybe_unused]] const ssize_t ignored = write(STDERR_FILENO, kText.data(), kText.size());
  std::signal(number, SIG_DFL);
  std::raise(number);
}

absl::Status CheckLinksExist(const Node& node) {
  std::vector<const Node*> needed = {node.owner};
  for (const auto& reference : node.references) {
    needed.push_back(reference.second);
  }
  for (const Node* other : needed) {
    if (other != nullptr && other->live.is_null()) {
      return absl::FailedPreconditionError("it needs " + other->label() +
                                           ", which was not created");
    }
  }
  return absl::OkStatus();
}

// Fails with kAborted if another writer came between, and `node.live` is then newer.
absl::StatusOr<const char*> Write(ResourceClient& client, Plan& plan, Node& node,
                                  const JsonValue& wanted) {
  if (node.live.is_null()) {
    absl::StatusOr<Reply> created = Create(client, node, wanted.get_object());
    if (created.ok()) {
      node.live = std::move(created->body);
      if (!client.IsOfNamedTenant(node.live)) {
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
    if (GUARD_AGAINST("cli.apply-race", absl::IsAlreadyExists(created.status()))) {
      RETURN_IF_ERROR(plan.Match(std::array{&node}));
    }
    return node.live.is_null() ? created.status() : absl::AbortedError("it was created meanwhile");
  }
  if (JsonEquals(WritablePart(node.live), wanted)) {
    return "unchanged";
  }
  // A list has no tags.
  const std::string path = PathOf(*node.kind, node.live);
  const absl::StatusOr<Reply> current = client.Get(path);
  if (absl::IsNotFound(current.status()) || (current.ok() && IsDeleting(current->body))) {
    node.live = nullptr;
    return absl::AbortedError("it was deleted meanwhile");
  }
  RETURN_IF_ERROR(current.status());
  if (JsonEquals(WritablePart(current->body), wanted)) {
    return "unchanged";
  }
  const absl::Status patched = client.Change("PATCH", path, wanted, current->etag).status();
  if (absl::IsNotFound(patched) || absl::IsAlreadyExists(patched)) {
    return absl::AbortedError(patched.message());
  }
  RETURN_IF_ERROR(patched);
  return "configured";
}

absl::StatusOr<const char*> ApplyOne(ResourceClient& client, Plan& plan, SpecDefaults& defaults,
                                     Node& node) {
  // The output of `get` has such documents, and applying it must not bring them back.
  if (GUARD_AGAINST("cli.apply-deleting", IsDeleting(node.document->value))) {
    return "skipped, because the document has a deleted_time";
  }
  RETURN_IF_ERROR(CheckLinksExist(node));
  if (!node.live.is_null() && JsonEquals(WritablePart(node.live), defaults.Expected(node))) {
    return "unchanged";
  }
  const JsonValue wanted = node.Wanted();
  absl::StatusOr<const char*> result = Write(client, plan, node, wanted);
  for (int round = 1; round < kRoundsAgainstWriters && absl::IsAborted(result.status()); ++round) {
    result = Write(client, plan, node, wanted);
  }
  return result;
}

void PrintDifferences(const Node& node, const JsonArray& differences, Format format,
                      std::ostream& out) {
  const char* result = node.live.is_null() ? "would be created" : "would change";
  if (format == Format::kJson) {
    PrintJsonLine(JsonObject{{"resource", node.label()},
                             {"id", ValueAt(node.live, "id")},
                             {"result", result},
                             {"changes", differences}},
                  out);
    return;
  }
  out << node.label() << TenantNote(node.tenant(), out) << " " << result << "\n";
  PrintDifferenceLines(differences, out);
}

absl::StatusOr<bool> PrintAllDifferences(const ApplyFlags& flags, Format format,
                                         std::ostream& out) {
  ASSIGN_OR_RETURN(auto documents, ReadDocuments(flags.files, flags.is_recursive));
  ResourceClient client;
  RETURN_IF_ERROR(client.Open(flags));
  Plan plan(client, Plan::Purpose::kApply);
  ASSIGN_OR_RETURN(const std::vector<Node*> nodes, plan.Make(std::move(documents)));
  RETURN_IF_ERROR(CheckTenants(client, nodes, Access::kResources));
  SpecDefaults defaults(client);
  bool differs = false;
  for (const Node* node : nodes) {
    const JsonArray differences = DifferencesOf(WritablePart(node->live), defaults.Expected(*node));
    if (!IsDeleting(node->document->value) && (node->live.is_null() || !differences.empty())) {
      PrintDifferences(*node, differences, format, out);
      differs = true;
    }
  }
  RETURN_IF_ERROR(Flush(out));
  return differs;
}

}  // namespace

absl::Status Apply(const ApplyFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(auto documents, ReadDocuments(flags.files, flags.is_recursive));
  ResourceClient client;
  RETURN_IF_ERROR(client.Open(flags));
  Plan plan(client, Plan::Purpose::kApply);
  ASSIGN_OR_RETURN(const std::vector<Node*> nodes, plan.Make(std::move(documents)));
  RETURN_IF_ERROR(CheckTenants(client, nodes, Access::kEdit));
  // A shell makes its background jobs ignore the signal.
  if (std::signal(SIGINT, SayInterrupted) == SIG_IGN) {
    std::signal(SIGINT, SIG_IGN);
  }
  SpecDefaults defaults(client);
  Progress progress("applying", nodes.size());
  std::size_t applied = 0;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    Node& node = *nodes[i];
    progress.Show(i);
    const absl::StatusOr<const char*> result = ApplyOne(client, plan, defaults, node);
    progress.Clear();
    if (result.ok()) {
      ++applied;
      RETURN_IF_ERROR(PrintOutcome(node.label(), node.live, *result, format, out));
      continue;
    }
    const absl::Status failure =
        node.document->Refuse("", node.label() + ": " + engine::MessageOf(result.status()));
    if (nodes.size() == 1) {
      return failure;
    }
    std::cerr << "error: " << PrintableLines(engine::MessageOf(failure)) << "\n";
    // The other resources would fail in the same way.
    if (absl::IsUnavailable(result.status()) || absl::IsPermissionDenied(result.status())) {
      break;
    }
  }
  return applied == nodes.size()
             ? absl::OkStatus()
             : absl::FailedPreconditionError(absl::StrFormat(
                   "%d of %d resources were applied; the same command is safe to repeat", applied,
                   nodes.size()));
}

absl::Status Diff(const ApplyFlags& flags, Format format, std::ostream& out) {
  const absl::StatusOr<bool> differs = PrintAllDifferences(flags, format, out);
  if (!differs.ok()) {
    return absl::InvalidArgumentError(differs.status().message());
  }
  return *differs ? absl::AbortedError("") : absl::OkStatus();
}

}  // namespace api::cli::resources
