#include "api/cli/resources/targets.h"

#include <algorithm>
#include <iostream>
#include <map>

#include <absl/strings/str_format.h>
#include <re2/re2.h>

#include "api/cli/core/report.h"
#include "api/cli/core/style.h"
#include "api/cli/core/terminal.h"
#include "api/cli/resources/selector.h"
#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"
#include "projections/search/parser.h"

namespace api::cli::resources {
namespace {

constexpr std::size_t kShortestIdPrefix = 8;
constexpr std::size_t kCandidatesShown = 10;

absl::StatusOr<const Kind*> OwnerKindOf(const ResourceClient& client, const Kind& kind) {
  if (kind.is_root()) {
    return absl::InvalidArgumentError(absl::StrFormat("a %s has no owner", kind.kind));
  }
  return client.FindKind(kind.parent_kind);
}

// Returns the searches for a name, of which the first with a result counts.
std::vector<std::string> SearchesForName(const std::string& name, const Lookup& lookup) {
  const std::string exact = "name = " + SearchText(name);
  const std::string pattern = SearchText(name + "%");
  std::vector<std::string> searches;
  if (name.size() == 36) {
    searches.push_back("id = " + SearchText(name));
  }
  searches.push_back(SearchBoth(exact, lookup.preferred));
  searches.push_back(exact);
  // No name or id has other characters, and some of those have a meaning in a pattern.
  if (!IsWordWith(name, "-")) {
    return searches;
  }
  if (GUARD("cli.delete-prefix", lookup.takes_prefix)) {
    searches.push_back(absl::StrFormat("(name like %s or id like %s)", pattern, pattern));
  } else if (GUARD("cli.delete-id-prefix", name.size() >= kShortestIdPrefix)) {
    searches.push_back("id like " + pattern);
  }
  return searches;
}

// Once `prod` is gone, its name must not stand for `prod-eu`.
absl::Status CheckNeverRemoved(ResourceClient& client, const Kind& kind, const std::string& name,
                               const std::string& owner_id) {
  const std::string query =
      EncodeForm({{"kind", kind.kind}, {"name", name}, {"owner_id", owner_id}, {"limit", "1"}});
  ASSIGN_OR_RETURN(const Reply removed, client.Get("resources/removed?" + query));
  return GUARD("cli.removed-prefix", ListAt(removed.body, "items").empty())
             ? absl::OkStatus()
             : absl::NotFoundError(absl::StrFormat("there is no %s \"%s\"; it was deleted",
                                                   engine::LowerCase(kind.kind), name));
}

absl::StatusOr<JsonValue> FindNamed(ResourceClient& client, const Kind& kind,
                                    const std::string& typed, const Lookup& lookup) {
  const std::size_t slash = typed.rfind('/');
  const std::string name = typed.substr(slash + 1);
  if (name.empty()) {
    return absl::InvalidArgumentError("a name must not be empty");
  }
  std::string owner_id;
  if (slash != std::string::npos) {
    ASSIGN_OR_RETURN(const Kind* above, OwnerKindOf(client, kind));
    ASSIGN_OR_RETURN(const JsonValue owner,
                     FindOwner(client, *above, typed.substr(0, slash), lookup));
    owner_id = TextAt(owner, "id");
  }
  const auto list = [&](const std::string& search) {
    Query query = lookup.query;
    query.search = SearchBoth(owner_id.empty() ? "" : "owner_id = " + SearchText(owner_id), search);
    query.wants_one_page = true;
    return client.List(kind.plural, query);
  };
  const std::string what =
      absl::StrFormat("%s \"%s\"", engine::LowerCase(kind.kind), Printable(typed));
  for (const std::string& search : SearchesForName(name, lookup)) {
    ASSIGN_OR_RETURN(Found found, list(search));
    if (found.items.empty()) {
      continue;
    }
    // The preferred state must not choose between tenants.
    if (const std::string exact = "name = " + SearchText(name);
        search.starts_with(exact + " and ") && !MapAt(found.items.front(), "tenancy").empty()) {
      ASSIGN_OR_RETURN(Found all, list(exact));
      if (GUARD_AGAINST("cli.namesake-tenant", AreOfSeveralTenants(all.items))) {
        found = std::move(all);
      }
    }
    const JsonValue& first = found.items.front();
    const bool is_prefix = name != TextAt(first, "name") && name != TextAt(first, "id");
    if (is_prefix) {
      RETURN_IF_ERROR(CheckNeverRemoved(client, kind, name, owner_id));
    }
    if (GUARD("cli.one-resource", found.items.size() == 1)) {
      if (is_prefix) {
        std::cerr << "the prefix \"" << name << "\" means " << LabelOf(first) << "\n";
      }
      return std::move(found.items.front());
    }
    RETURN_IF_ERROR(AddNames(client, lookup.query.as_of, found.items));
    const char* longer_name = kind.is_root() ? "whole name" : "OWNER/NAME";
    return absl::FailedPreconditionError(
        absl::StrFormat("%s is ambiguous; give the %s or the id of one of these:%s", what,
                        AreOfSeveralTenants(found.items) ? "--tenant" : longer_name,
                        CandidateLines(found.items, found.total)));
  }
  if (!lookup.takes_prefix && !lookup.skips_missing && IsWordWith(name, "-")) {
    ASSIGN_OR_RETURN(Found longer, list("name like " + SearchText(name + "%")));
    RETURN_IF_ERROR(AddNames(client, lookup.query.as_of, longer.items));
    if (!longer.items.empty()) {
      return absl::NotFoundError(
          absl::StrFormat("there is no %s, and a deletion needs the whole name; did you mean:%s",
                          what, CandidateLines(longer.items, longer.total)));
    }
  }
  return absl::NotFoundError(
      absl::StrFormat("there is no %s; `halo get %s` lists them", what, kind.plural));
}

std::vector<JsonValue*> LinksIn(JsonArray& items) {
  std::vector<JsonValue*> links;
  for (JsonValue& item : items) {
    if (!MapAt(item, "owner_references").empty()) {
      links.push_back(&item.at("owner_references"));
    }
    if (MapAt(item, "references").empty()) {
      continue;
    }
    for (auto& type : item.at("references").get_object()) {
      for (JsonValue& target : type.value().as_array()) {
        links.push_back(&target);
      }
    }
  }
  return links;
}

absl::StatusOr<JsonArray> ListTargets(ResourceClient& client, const Targets& targets,
                                      const Lookup& lookup) {
  Query query = lookup.query;
  const absl::StatusOr<std::string> search = SearchOf(client, targets, lookup);
  if (absl::IsNotFound(search.status()) && lookup.skips_missing) {
    return JsonArray();
  }
  ASSIGN_OR_RETURN(query.search, search);
  ASSIGN_OR_RETURN(Found found, client.List(targets.kind->plural, query));
  return std::move(found.items);
}

}  // namespace

absl::StatusOr<Targets> ReadTargets(const ResourceClient& client, const TargetFlags& flags) {
  Targets targets;
  targets.names = flags.names;
  const std::size_t slash = flags.kind.find('/');
  ASSIGN_OR_RETURN(targets.kind, client.FindKind(flags.kind.substr(0, slash)));
  if (slash != std::string::npos) {
    const std::string prefix = flags.kind.substr(0, slash + 1);
    targets.names.insert(targets.names.begin(), flags.kind);
    for (std::string& name : targets.names) {
      if (!name.starts_with(prefix)) {
        return absl::InvalidArgumentError("all names must start with " + Printable(prefix));
      }
      name.erase(0, prefix.size());
    }
  }
  if (!targets.names.empty() && (flags.selector || flags.search)) {
    return absl::InvalidArgumentError("give names, or -l and --search, but not both");
  }
  if (flags.owner) {
    if (flags.owner->empty()) {
      return absl::InvalidArgumentError("--owner must not be empty");
    }
    targets.owner = targets.names.empty() ? *flags.owner : "";
    for (std::string& name : targets.names) {
      name.insert(0, *flags.owner + "/");
    }
  }
  if (flags.selector) {
    ASSIGN_OR_RETURN(const Selector selector, Selector::Parse(*flags.selector));
    targets.search = selector.Search();
  }
  if (flags.search) {
    // A search that is whole by itself cannot leave its parentheses.
    if (const absl::Status wrong = projections::search::ParseSearch(*flags.search).status();
        !wrong.ok()) {
      return absl::InvalidArgumentError("--search: " + engine::MessageOf(wrong));
    }
    targets.search = SearchBoth(targets.search, "(" + *flags.search + ")");
  }
  return targets;
}

absl::StatusOr<std::string> SearchOf(ResourceClient& client, const Targets& targets,
                                     const Lookup& lookup) {
  if (targets.owner.empty()) {
    return targets.search;
  }
  ASSIGN_OR_RETURN(const Kind* above, OwnerKindOf(client, *targets.kind));
  ASSIGN_OR_RETURN(const JsonValue owner, FindOwner(client, *above, targets.owner, lookup));
  return SearchBoth("owner_id = " + SearchText(TextAt(owner, "id")), targets.search);
}

absl::StatusOr<JsonArray> FindTargets(ResourceClient& client, const Targets& targets,
                                      const Lookup& lookup) {
  JsonArray items;
  if (targets.names.empty()) {
    ASSIGN_OR_RETURN(items, ListTargets(client, targets, lookup));
  }
  std::set<std::string> ids;
  for (const std::string& name : targets.names) {
    absl::StatusOr<JsonValue> found = FindNamed(client, *targets.kind, name, lookup);
    if (absl::IsNotFound(found.status()) && lookup.skips_missing) {
      continue;
    }
    RETURN_IF_ERROR(found.status());
    if (ids.insert(TextAt(*found, "id")).second) {
      items.push_back(*std::move(found));
    }
  }
  RETURN_IF_ERROR(AddNames(client, lookup.query.as_of, items));
  return items;
}

bool AreOfSeveralTenants(const JsonArray& items) {
  return std::ranges::any_of(items, [&items](const JsonValue& item) {
    return MapAt(item, "tenancy") != MapAt(items.front(), "tenancy");
  });
}

absl::StatusOr<JsonValue> UnreadableResource(const Kind& kind, const std::string& id) {
  static const RE2 uuid("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");
  if (!RE2::FullMatch(id, uuid)) {
    return absl::FailedPreconditionError(
        absl::StrFormat("your grants cannot read a %s, so give its whole id", kind.kind));
  }
  return JsonValue(JsonObject{{"id", id}});
}

absl::StatusOr<JsonValue> FindOwner(ResourceClient& client, const Kind& owner_kind,
                                    const std::string& typed, const Lookup& lookup) {
  absl::StatusOr<JsonValue> found = FindNamed(client, owner_kind, typed, lookup);
  if (absl::IsNotFound(found.status()) && client.LacksRight(Access::kResources, owner_kind)) {
    return UnreadableResource(owner_kind, typed);
  }
  return found;
}

absl::Status AddNames(ResourceClient& client, const std::string& as_of, JsonArray& items) {
  const std::vector<JsonValue*> links = LinksIn(items);
  std::set<std::string> ids;
  for (const JsonValue* link : links) {
    ids.insert(TextAt(*link, "id"));
  }
  if (ids.empty()) {
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(Found found,
                   client.ListByIds("resources", ids, {.as_of = as_of, .is_brief = true}));
  RETURN_IF_ERROR(AddNames(client, as_of, found.items));
  std::map<std::string, const JsonValue*> by_id;
  for (const JsonValue& target : found.items) {
    by_id[TextAt(target, "id")] = &target;
  }
  for (JsonValue* link : links) {
    const JsonValue* target = by_id[TextAt(*link, "id")];
    for (const char* member : {"name", "owner_references"}) {
      if (target != nullptr && !ValueAt(*target, member).is_null()) {
        link->as_object()[member] = ValueAt(*target, member);
      }
    }
  }
  return absl::OkStatus();
}

std::string FullName(const JsonValue& resource) {
  const JsonValue& owner = ValueAt(resource, "owner_references");
  return (TextAt(owner, "name").empty() ? "" : FullName(owner) + "/") + TextAt(resource, "name");
}

std::string LabelOf(const JsonValue& resource) {
  return Printable(engine::LowerCase(TextAt(resource, "kind")) + "/" + FullName(resource));
}

std::string TenantNote(const projections::Tenancy& tenant, const std::ostream& out) {
  return tenant.empty() || !IsTerminalStream(out)
             ? ""
             : " (" + Printable(projections::TenancyText(tenant)) + ")";
}

std::string CandidateLines(const JsonArray& candidates, std::size_t total) {
  std::string lines;
  for (std::size_t i = 0; i < std::min(candidates.size(), kCandidatesShown); ++i) {
    const JsonValue& candidate = candidates[i];
    const std::string tenant = Cell(candidate, "tenancy");
    absl::StrAppendFormat(&lines, "\n  %s  %s%s%s%s", FullName(candidate), TextAt(candidate, "id"),
                          tenant.empty() ? "" : "  ", tenant,
                          IsDeleting(candidate) ? "  being deleted" : "");
  }
  if (total > kCandidatesShown) {
    absl::StrAppendFormat(&lines, "\n  and %d more", total - kCandidatesShown);
  }
  return lines;
}

std::string WaitingNote(const JsonValue& resource) {
  const std::string refusal = Cell(resource, "delete_refusal");
  return absl::StrFormat(
      "its deletion by %s %s", Cell(resource, "delete_requested_by"),
      refusal.empty() ? "waits until " + Cell(resource, "delete_after") : "is refused: " + refusal);
}

void WarnOfRefusedDeletion(const JsonValue& resource) {
  if (!TextAt(resource, "delete_refusal").empty()) {
    std::cerr << "warning: " << LabelOf(resource) << ": " << WaitingNote(resource) << "\n";
  }
}

std::string ConnectionOptions(const ClientFlags& flags) {
  std::string options;
  for (const auto& [name, value] :
       {std::pair("--server", flags.server.url), std::pair("--ca-file", flags.server.ca_file),
        std::pair("--tenant", JoinTexts(flags.tenant))}) {
    if (!value.empty()) {
      absl::StrAppendFormat(&options, " %s %s", name, Printable(ShellWord(value)));
    }
  }
  return options;
}

std::string RestoreCommand(const JsonValue& resource, const ClientFlags& flags) {
  return absl::StrFormat("halo restore %s %s%s", engine::LowerCase(Cell(resource, "kind")),
                         Cell(resource, "id"), ConnectionOptions(flags));
}

absl::Status PrintOutcome(const std::string& label, const JsonValue& resource,
                          std::string_view result, Format format, std::ostream& out) {
  if (format == Format::kJson) {
    JsonObject line{{"resource", label}, {"id", ValueAt(resource, "id")}, {"result", result}};
    if (IsWaiting(resource)) {
      line["delete_after"] = ValueAt(resource, "delete_after");
    }
    PrintJsonLine(line, out);
  } else {
    out << label << TenantNote(TenancyAt(resource, "tenancy"), out) << " " << result
        << (IsWaiting(resource) ? "; its deletion waits until " + Cell(resource, "delete_after")
                                : "")
        << "\n";
  }
  return Flush(out);
}

absl::Status Flush(std::ostream& out) {
  return out.flush() ? absl::OkStatus() : absl::DataLossError("the output could not be written");
}

}  // namespace api::cli::resources
