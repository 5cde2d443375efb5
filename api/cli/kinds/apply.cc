// `halo kinds apply`.

#include <iostream>

#include <absl/strings/str_format.h>

#include "api/cli/core/terminal.h"
#include "api/cli/kinds/commands.h"
#include "api/cli/kinds/crd.h"
#include "api/cli/kinds/warnings.h"
#include "api/cli/resources/differences.h"
#include "api/cli/resources/documents.h"
#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "api/spec_schema/kind_definition.h"
#include "api/spec_schema/passwords.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api::cli::kinds {
namespace {

using resources::Document;

struct WantedKind {
  absl::Status Refuse(const std::string& why) const {
    return document.Refuse("", Printable(name) + ": " + why);
  }
  std::ostream& Warn() const { return std::cerr << "warning: " << Printable(name) << ": "; }

  // Returns the types of the dry run's effects that the server makes only if they are confirmed.
  std::string EffectsToConfirm() const {
    std::set<std::string> types;
    for (const JsonValue& effect : ListAt(preview, "effects")) {
      if (FlagAt(effect, "needsConfirmation")) {
        types.insert(TextAt(effect, "type"));
      }
    }
    return JoinTexts(types, ",");
  }

  std::string name;
  Document document;       // Its value is the definition.
  JsonValue preview = {};  // The dry run answered this.
};

// Reads only what relates a kind to others, because a newer server may know more keys.
absl::StatusOr<KindDefinition> RelationsOf(const JsonValue& definition) {
  JsonObject relations;
  for (const char* key : {"kind", "plural", "parent_kind", "on_parent_delete", "references"}) {
    if (const JsonValue& value = ValueAt(definition, key); !value.is_null()) {
      relations[key] = value;
    }
  }
  return KindDefinition::Parse(CanonicalJson(relations));
}

class KindApplier {
 public:
  KindApplier(const KindFlags& flags, Format format, std::ostream& out)
      : flags_(flags), format_(format), out_(out) {}

  absl::Status Run(std::vector<Document> documents) {
    ASSIGN_OR_RETURN(list_, ReadKinds(flags_.server));
    for (const JsonValue& kind : ListAt(list_, "kinds")) {
      existing_.insert(TextAt(kind, "kind"));
    }
    for (const std::string& name : flags_.names) {
      Document& document = documents.emplace_back(Document{"--adopt"});
      ASSIGN_OR_RETURN(document.value, ReadDefinition(flags_.server, list_, name));
    }
    for (Document& document : documents) {
      RETURN_IF_ERROR(Add(std::move(document)));
    }
    if (pending_.empty()) {
      return absl::FailedPreconditionError("the input has no kinds");
    }
    RETURN_IF_ERROR(CheckRelations());
    for (WantedKind& kind : pending_) {
      if (const absl::Status checked = Preview(kind);
          !GUARD("cli.kinds-check-first", checked.ok())) {
        return kind.Refuse(engine::MessageOf(checked));
      }
    }
    for (const WantedKind& kind : pending_) {
      WarnOfEffects(kind);
    }
    const std::string unconfirmed = UnconfirmedTypes();
    if (!unconfirmed.empty() && !flags_.is_dry_run) {
      std::cerr << "these effects need your confirmation: " << unconfirmed << "\n";
      RETURN_IF_ERROR(AskToConfirm("Go ahead?"));
    }
    absl::Status verdict = flags_.is_dry_run ? CheckStoredResourcesFit() : absl::OkStatus();
    while (!pending_.empty()) {
      RETURN_IF_ERROR(ApplyNext());
    }
    if (!unconfirmed.empty() && flags_.is_dry_run) {
      std::cerr << "the real run needs --yes, or your confirmation on a terminal, for "
                << unconfirmed << "\n";
    }
    return verdict;
  }

 private:
  // A pipeline can use the dry run as its gate, so it passes only if every resource was checked.
  absl::Status CheckStoredResourcesFit() const {
    std::vector<std::string> faults;
    for (const WantedKind& kind : pending_) {
      if (TextAt(kind.preview, "result") == "unchanged") {
        continue;
      }
      if (NumberAt(kind.preview, "refused.total") > 0) {
        faults.push_back("the schema of " + Printable(kind.name) + " refuses stored resources");
      } else if (NumberAt(kind.preview, "refused.unchecked") > 0) {
        faults.push_back("not all resources of " + Printable(kind.name) + " were checked");
      }
    }
    return faults.empty() ? absl::OkStatus()
                          : absl::FailedPreconditionError(JoinTexts(faults, "; "));
  }

  absl::Status Add(Document document) {
    if (!ValueAt(document.value, "apiVersion").is_null()) {
      if (ValueAt(document.value, "items").is_array()) {
        for (JsonValue& item : document.value.at("items").get_array()) {
          RETURN_IF_ERROR(Add({document.file, document.line, {}, std::move(item)}));
        }
        return absl::OkStatus();
      }
      ASSIGN_OR_RETURN(document.value, DefinitionOfCrd(document));
    }
    const std::string name = TextAt(document.value, "kind");
    if (name.empty() || TextAt(document.value, "plural").empty()) {
      const bool is_resource = !TextAt(document.value, "name").empty();
      return document.Refuse(
          "", std::string("a definition needs kind and plural") +
                  (is_resource ? "; `halo apply` takes resources"
                               : ", such as `kind: Database` and `plural: databases`"));
    }
    if (const auto first = std::ranges::find(pending_, name, &WantedKind::name);
        first != pending_.end()) {
      return document.Refuse("", absl::StrFormat("%s is defined twice; the first is in %s",
                                                 Printable(name), first->document.file));
    }
    if (!flags_.adapters.empty()) {
      document.value.get_object()["required_adapters"] =
          JsonArray(flags_.adapters.begin(), flags_.adapters.end());
    }
    pending_.push_back({name, std::move(document)});
    return absl::OkStatus();
  }

  // The kind keeps all that a CRD cannot express.
  absl::StatusOr<JsonValue> DefinitionOfCrd(const Document& document) const {
    absl::StatusOr<ConvertedCrd> crd = ConvertCrd(document.value);
    if (!crd.ok()) {
      return document.Refuse("", engine::MessageOf(crd.status()));
    }
    const std::string name = TextAt(crd->definition.at("kind"), "");
    for (const std::string& part : crd->omitted) {
      std::cerr << "warning: " << Printable(name) << ": Halo checks only spec, and leaves out "
                << Printable(part) << "\n";
    }
    JsonValue live;
    if (GUARD_AGAINST("cli.crd-keeps", existing_.contains(name))) {
      ASSIGN_OR_RETURN(live, ReadDefinition(flags_.server, list_, name));
      for (const auto& [key, value] : live.get_object()) {
        if (key != "schema_rules" && key != "spec_schema_name") {
          crd->definition.emplace(key, value);
        }
      }
    }
    RecordGroup(document.value, live, crd->definition);
    return JsonValue(std::move(crd->definition));
  }

  // The server's dry run sees only one kind at a time.
  absl::Status CheckRelations() const {
    std::vector<projections::EntityDescriptor> all;
    for (const JsonValue& live : ListAt(list_, "kinds")) {
      if (std::ranges::count(pending_, TextAt(live, "kind"), &WantedKind::name) == 0) {
        projections::EntityDescriptor& kind = all.emplace_back();
        kind.kind = TextAt(live, "kind");
        kind.plural = TextAt(live, "plural");
      }
    }
    for (const WantedKind& kind : pending_) {
      const absl::StatusOr<KindDefinition> relations = RelationsOf(kind.document.value);
      if (!relations.ok()) {
        return kind.Refuse(engine::MessageOf(relations.status()));
      }
      all.push_back(relations->descriptor);
    }
    const absl::Status status = projections::Registry::Create(std::move(all)).status();
    return status.ok() ? status
                       : absl::FailedPreconditionError(
                             Substitute(engine::MessageOf(status), {{"entities: ", ""}}));
  }

  bool LacksParent(const WantedKind& kind) const {
    const std::string parent = TextAt(kind.document.value, "parent_kind");
    return !parent.empty() && !existing_.contains(parent);
  }

  JsonArray PossibleReferences(const WantedKind& kind) const {
    JsonArray references;
    for (const JsonValue& reference : ListAt(kind.document.value, "references")) {
      const std::string target = TextAt(reference, "target_kind");
      if (target == kind.name || existing_.contains(target)) {
        references.push_back(reference);
      }
    }
    return references;
  }

  // Sends the definition without its links to kinds that do not exist yet.
  absl::StatusOr<JsonValue> Put(const WantedKind& kind, bool is_dry_run) const {
    JsonObject body = kind.document.value.get_object();
    body["references"] = PossibleReferences(kind);
    if (LacksParent(kind) && !existing_.contains(kind.name)) {
      body.erase("parent_kind");
      body.erase("on_parent_delete");
    }
    ASSIGN_OR_RETURN(const std::string segment, PathSegment(kind.name));
    const bool skips = is_dry_run || MaySkipRules(kind);
    // An answer on the terminal covers only the effects that were shown.
    const std::string confirmed = flags_.is_confirmed ? "All" : kind.EffectsToConfirm();
    const std::string query = EncodeForm({{"dryRun", is_dry_run ? "All" : "false"},
                                          {"adopt", flags_.adopts ? "true" : ""},
                                          {"confirm", confirmed},
                                          {"skipUnsupported", skips ? "true" : ""}});
    return HavingMember("result",
                        CallWithMethod(flags_.server, "PUT", "kinds/" + segment + "?" + query,
                                       CanonicalJson(body), flags_.reason));
  }

  bool MaySkipRules(const WantedKind& kind) const {
    return flags_.skips_unsupported || TextAt(kind.preview, "result") == "unchanged";
  }

  bool IsReady(const WantedKind& kind) const {
    return !LacksParent(kind) &&
           PossibleReferences(kind).size() == ListAt(kind.document.value, "references").size();
  }

  // It adds none if only a newer server understands the definition.
  void AddDifferences(WantedKind& kind, JsonValue live) const {
    live.get_object().erase("status");
    if (const auto wanted = KindDefinition::Parse(CanonicalJson(kind.document.value));
        wanted.ok()) {
      const JsonValue after = wanted->ToJson();
      const schemas::SensitiveWords words = flags_.mask.words();
      kind.preview.get_object()["changes"] =
          resources::DifferencesOf(live, after, MaskOfKind(live, words), MaskOfKind(after, words));
    }
  }

  void AddWarnings(WantedKind& kind) const {
    PlannedChange change{kind.preview};
    for (const JsonValue& listed : ListAt(list_, "kinds")) {
      if (TextAt(listed, "kind") == kind.name) {
        change.resources = static_cast<std::size_t>(NumberAt(listed, "total"));
      }
    }
    const JsonArray sent = PossibleReferences(kind);
    for (const JsonValue& reference : ListAt(kind.document.value, "references")) {
      if (std::ranges::count(sent, reference) == 0) {
        change.omitted_references.push_back(reference);
      }
    }
    const std::vector<std::string> warnings = WarningsOf(change);
    kind.preview.get_object()["warnings"] = JsonArray(warnings.begin(), warnings.end());
  }

  // A dry run prints the refused resources below the kind's result instead.
  void WarnOfEffects(const WantedKind& kind) const {
    for (const std::string& warning : NamesAt(kind.preview, "warnings")) {
      kind.Warn() << Printable(warning) << "\n";
    }
    for (const JsonValue& effect : ListAt(kind.preview, "effects")) {
      kind.Warn() << Printable(TextAt(effect, "message")) << "\n";
    }
    if (!flags_.is_dry_run &&
        NumberAt(kind.preview, "refused.total") + NumberAt(kind.preview, "refused.unchecked") > 0) {
      PrintRefused(kind.preview, kind.Warn());
    }
  }

  std::string UnconfirmedTypes() const {
    std::vector<std::string> lists;
    for (const WantedKind& kind : pending_) {
      if (const std::string types = kind.EffectsToConfirm(); !types.empty()) {
        lists.push_back(Printable(kind.name + ": " + types));
      }
    }
    return flags_.is_confirmed ? "" : JoinTexts(lists, "; ");
  }

  absl::Status Preview(WantedKind& kind) const {
    absl::StatusOr<JsonValue> answer = Put(kind, /*is_dry_run=*/true);
    // Resources that outlived their kinds have the parent that this dry run had to leave out.
    if (const std::string why = engine::MessageOf(answer.status());
        why.find("parent_kind cannot change") != std::string::npos && LacksParent(kind) &&
        !existing_.contains(kind.name)) {
      return absl::FailedPreconditionError(why + "; apply its parent first");
    }
    ASSIGN_OR_RETURN(kind.preview, std::move(answer));
    if (!IsReady(kind) && TextAt(kind.preview, "result") == "unchanged") {
      kind.preview.at("result") = "changed";
    }
    AddWarnings(kind);
    if (flags_.is_dry_run && existing_.contains(kind.name) &&
        TextAt(kind.preview, "result") != "unchanged") {
      ASSIGN_OR_RETURN(JsonValue live, ReadDefinition(flags_.server, list_, kind.name));
      AddDifferences(kind, std::move(live));
    }
    const std::vector<std::string> skipped = NamesAt(kind.preview, "skippedRules");
    for (const std::string& rule : skipped) {
      kind.Warn() << "Halo cannot run a rule: " << Printable(rule) << "\n";
    }
    return skipped.empty() || MaySkipRules(kind)
               ? absl::OkStatus()
               : absl::FailedPreconditionError(
                     "correct the rules that Halo cannot run, or give --skip-unsupported");
  }

  // If new kinds refer to each other, one of them gets those references in a second write.
  absl::Status ApplyNext() {
    auto kind = std::ranges::find_if(pending_, std::bind_front(&KindApplier::IsReady, this));
    const bool is_whole = kind != pending_.end();
    if (!is_whole) {
      // CheckRelations has refused unknown kinds and cycles of parents, so there is one.
      kind = std::ranges::find_if(pending_, [this](const WantedKind& one) {
        return !existing_.contains(one.name) && !LacksParent(one);
      });
    }
    JsonValue answer = kind->preview;
    if (GUARD("cli.kinds-dry-run", !flags_.is_dry_run)) {
      absl::StatusOr<JsonValue> written = Put(*kind, /*is_dry_run=*/false);
      if (!written.ok()) {
        return kind->Refuse(engine::MessageOf(written.status()));
      }
      answer = *std::move(written);
      for (const char* key : {"refused", "effects", "warnings"}) {
        if (const JsonValue& value = ValueAt(kind->preview, key); !value.is_null()) {
          answer.get_object()[key] = value;
        }
      }
    }
    if (!existing_.insert(kind->name).second && TextAt(kind->preview, "result") == "created") {
      answer.at("result") = "created";
    }
    if (!is_whole) {
      return absl::OkStatus();
    }
    RETURN_IF_ERROR(PrintChange(answer, flags_.is_dry_run, format_, out_));
    pending_.erase(kind);
    return absl::OkStatus();
  }

  const KindFlags& flags_;
  const Format format_;
  std::ostream& out_;
  JsonValue list_;
  std::set<std::string> existing_;
  std::vector<WantedKind> pending_;
};

}  // namespace

absl::Status Apply(const KindFlags& flags, Format format, std::ostream& out) {
  if (flags.files.empty() == flags.names.empty() || (!flags.names.empty() && !flags.adopts)) {
    return absl::InvalidArgumentError("give either -f FILE or --adopt KIND");
  }
  std::vector<Document> documents;
  if (!flags.files.empty()) {
    ASSIGN_OR_RETURN(documents, resources::ReadDocuments(flags.files, flags.is_recursive,
                                                         resources::Content::kKinds));
  }
  return KindApplier(flags, format, out).Run(std::move(documents));
}

}  // namespace api::cli::kinds
