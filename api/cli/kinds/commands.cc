#include "api/cli/kinds/commands.h"

#include <iostream>

#include "api/cli/core/report.h"
#include "api/cli/core/terminal.h"
#include "api/cli/resources/differences.h"
#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"

namespace api::cli::kinds {
namespace {

void PrintKinds(const JsonValue& list, std::ostream& out) {
  JsonArray rows;
  for (const JsonValue& kind : ListAt(list, "kinds")) {
    JsonArray adapters;
    for (const JsonValue& adapter : ListAt(kind, "adapters")) {
      adapters.push_back(ValueAt(adapter, "name"));
    }
    JsonObject row = MapAt(kind, "");
    row["adapters"] = std::move(adapters);
    row["source"] = TextOr(kind, "source", "file");
    rows.emplace_back(std::move(row));
  }
  PrintList(rows,
            {{"KIND", "kind"},
             {"PLURAL", "plural"},
             {"PARENT", "parent"},
             {"SOURCE", "source"},
             {"RESOURCES", "total"},
             {"ADAPTERS", "adapters"}},
            "no kinds; define one with: halo kinds apply -f FILE", out);
  if (const std::string differing = Cell(list, "differingKinds"); !differing.empty()) {
    std::cerr << "warning: the replicas' configuration files differ in " << differing << "\n";
  }
}

void PrintDefinition(const JsonValue& definition, std::ostream& out) {
  JsonArray references;
  for (const JsonValue& one : ListAt(definition, "references")) {
    references.emplace_back(TextAt(one, "ref_type") + " to " + TextAt(one, "target_kind"));
  }
  JsonArray conditions;
  for (const JsonValue& condition : ListAt(definition, "conditions")) {
    conditions.push_back(ValueAt(condition, "type"));
  }
  JsonObject shown = MapAt(definition, "");
  shown["references"] = std::move(references);
  shown["conditions"] = std::move(conditions);
  const bool has_schema = shown.contains("schema");
  shown["schema"] = has_schema ? "yes; -o yaml prints it" : "none";
  PrintFields(shown,
              {{"kind", "kind"},
               {"plural", "plural"},
               {"source", "status.source"},
               {"parent", "parent_kind"},
               {"on its deletion", "on_parent_delete"},
               {"deletion delay", "deletion_delay"},
               {"adapters", "required_adapters"},
               {"verified reports", "verified_reports"},
               {"references", "references"},
               {"conditions", "conditions"},
               {"shortest name", "name_min_len"},
               {"longest name", "name_max_len"},
               {"schema", "schema"},
               {"schema rules", "schema_rules"},
               {"changed by", "status.updatedBy"},
               {"changed", "status.updatedAt"}},
              out);
  for (const std::string& rule : NamesAt(definition, "status.skippedRules")) {
    out << "skipped rule: " << Printable(rule) << "\n";
  }
}

void PrintChangeText(const JsonValue& answer, std::ostream& out) {
  const bool is_dry_run = FlagAt(answer, "dryRun");
  out << "kind/" << Cell(answer, "kind") << " " << Cell(answer, "result")
      << (is_dry_run ? " (dry run)\n" : "\n");
  if (is_dry_run) {
    resources::PrintDifferenceLines(ListAt(answer, "changes"), out);
    PrintRefused(answer, out);
  }
}

absl::StatusOr<std::string> PathOfKind(const JsonValue& list, const std::string& typed) {
  std::vector<std::string> similar;
  for (const JsonValue& kind : ListAt(list, "kinds")) {
    const std::string name = TextAt(kind, "kind");
    if (name == typed) {
      similar = {name};
      break;
    }
    if (engine::LowerCase(name) == engine::LowerCase(typed) ||
        engine::LowerCase(TextAt(kind, "plural")) == engine::LowerCase(typed)) {
      similar.push_back(name);
    }
  }
  if (similar.size() != 1) {
    return absl::NotFoundError("no kind is called \"" + Printable(typed) +
                               "\"; `halo kinds list` shows all");
  }
  return "kinds/" + PercentEncode(similar.front());
}

absl::Status List(const KindFlags& flags, Format format, std::ostream& out) {
  return PrintResult(ReadKinds(flags.server), format, out, PrintKinds);
}

absl::Status Get(const KindFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const JsonValue list, ReadKinds(flags.server));
  return PrintResult(ReadDefinition(flags.server, list, flags.name), format, out, PrintDefinition);
}

absl::Status Delete(const KindFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const JsonValue list, ReadKinds(flags.server));
  ASSIGN_OR_RETURN(std::string path, PathOfKind(list, flags.name));
  path += flags.is_dry_run ? "?dryRun=All" : "";
  ASSIGN_OR_RETURN(
      JsonValue answer,
      HavingMember("result", CallWithMethod(flags.server, "DELETE", path, {}, flags.reason)));
  return PrintChange(std::move(answer), flags.is_dry_run, format, out);
}

}  // namespace

absl::StatusOr<JsonValue> ReadKinds(const ServerFlags& server) {
  return HavingMember("kinds", CallServer(server, "kinds"));
}

absl::StatusOr<JsonValue> ReadDefinition(const ServerFlags& server, const JsonValue& list,
                                         const std::string& typed) {
  ASSIGN_OR_RETURN(const std::string path, PathOfKind(list, typed));
  return HavingMember("plural", CallServer(server, path));
}

absl::Status PrintChange(JsonValue answer, bool is_dry_run, Format format, std::ostream& out) {
  answer.get_object()["dryRun"] = is_dry_run;
  return PrintResult(std::move(answer), format, out, PrintChangeText);
}

void PrintRefused(const JsonValue& answer, std::ostream& out) {
  const JsonArray& items = ListAt(answer, "refused.items");
  if (!items.empty()) {
    out << "stored resources that the schema refuses: " << Cell(answer, "refused.total") << "\n";
  }
  for (const JsonValue& item : items) {
    const std::string tenant = projections::TenancyText(TenancyAt(item, "tenancy"));
    out << "  " << Cell(item, "name") << " (" << Cell(item, "id") << (tenant.empty() ? "" : ", ")
        << Printable(tenant) << "): " << Printable(JoinTexts(NamesAt(item, "errors"), "; "))
        << "\n";
  }
  if (NumberAt(answer, "refused.unchecked") > 0) {
    out << "stored resources that the server had no time to check: "
        << Cell(answer, "refused.unchecked") << "\n";
  }
}

void AddCommands(Command& halo) {
  Command& kinds = halo.AddCommand("kinds", "list, define or delete kinds of resources",
                                   "halo kinds apply -f database.yaml");
  KindFlags& flags = kinds.Bind(List);
  Command& list = kinds.AddCommand("list", "list the kinds and their sources", "halo kinds list");
  list.Bind(List, flags);
  Command& get =
      kinds.AddCommand("get", "show a kind's definition", "halo kinds get Database -o yaml");
  get.Bind(Get, flags);
  Command& apply = kinds.AddCommand("apply", "create or change kinds from definitions or CRDs",
                                    "halo kinds apply -f database.yaml --dry-run");
  apply.Bind(Apply, flags);
  apply.Add("KIND", &flags.names, "with --adopt: kinds to take as the server has them");
  resources::AddFileOptions(apply, flags, false);
  apply.Add("--adapter", &flags.adapters, "replace each kind's required adapters; repeat for more",
            {.delimiter = ',', .one_at_a_time = true, .value_name = "NAME"});
  apply.Add("--adopt", &flags.adopts, "move kinds of the configuration file into the journal");
  apply.Add("--skip-unsupported", &flags.skips_unsupported,
            "leave out the validation rules that Halo cannot run");
  apply.Add("-y,--yes", &flags.is_confirmed,
            "confirm effects such as a dropped adapter, schema or deletion delay");
  AddMaskFlags(apply, flags.mask);
  Command& remove = kinds.AddCommand("delete", "delete a kind that has no resources",
                                     "halo kinds delete Database");
  remove.Bind(Delete, flags);
  for (Command* command : {&get, &remove}) {
    command->Add("KIND", &flags.name, "the kind or its plural", {.required = true});
  }
  for (Command* command : {&apply, &remove}) {
    command->Add("--dry-run", &flags.is_dry_run, "only show what would happen");
    command->Add("--reason", &flags.reason, "why; the audit keeps it");
  }
  for (Command* command : {&kinds, &list, &get, &apply, &remove}) {
    AddServerFlags(*command, flags.server);
  }
}

}  // namespace api::cli::kinds
