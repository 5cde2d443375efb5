#include "api/admin/kinds/effects.h"

#include <set>

#include <absl/strings/str_format.h>

#include "api/common/json_fields.h"
#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "api/dispatch/masked_answers.h"
#include "api/spec_schema/field_changes.h"
#include "api/spec_schema/passwords.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "projections/resources/candidates.h"
#include "projections/resources/references.h"
#include "projections/resources/settle.h"
#include "projections/resources/settle_forecast.h"

namespace api {
namespace {

constexpr std::size_t kRefusedListed = 100;

// These effects lose data or a safeguard, and a definition that merely omits a key can have them.
// The last two may hide one of the others.
constexpr std::string_view kEffectsToConfirm[] = {
    "removed",         "adapters-dropped",     "delay-shortened",   "cascade",
    "schema-dropped",  "rules-dropped",        "default-changed",   "default-removed",
    "other-crd-group", "verification-dropped", "passwords-dropped", "more-fields",
    "unchecked"};

// Returns the errors that the schema finds in the whole of a stored spec.
JsonArray ErrorsOfStoredSpec(const SpecSchema& schema, JsonValue spec, std::string_view text) {
  JsonArray messages;
  if (const absl::Status filled = schema.ApplyDefaults(spec); !filled.ok()) {
    messages.emplace_back(engine::MessageOf(filled));
    return messages;
  }
  for (const SchemaError& error : schema.Check(spec, text)) {
    messages.emplace_back(error.message);
  }
  return messages;
}

std::string AdaptersOnlyIn(const KindDefinition& one, const KindDefinition& other) {
  std::vector<std::string> names = one.descriptor.required_adapters;
  std::erase_if(names, [&other](const std::string& name) {
    return std::ranges::count(other.descriptor.required_adapters, name) > 0;
  });
  return JoinTexts(names, ", ");
}

std::string DelayShown(const KindDefinition& definition) {
  return TextOr(KindDefinition{definition.descriptor, nullptr}.ToJson(), "deletion_delay", "none");
}

std::string CrdGroupOf(const KindDefinition& definition) {
  return definition.schema == nullptr ? "" : TextAt(definition.schema->source(), kCrdGroupKeyword);
}

// Looks at each resource once, and then words the counts.
class KindForecast {
 public:
  // `registry` has the new definition. All arguments must outlive it.
  KindForecast(const KindDefinition& before, const KindDefinition& after,
               const projections::Registry& registry, const projections::ResourcesImage& image,
               const projections::StatusesImage& statuses, const ForecastOptions& options)
      : before_(before),
        after_(after),
        options_(options),
        changes_anything_(CanonicalJson(before.ToJson()) != CanonicalJson(after.ToJson())),
        changes_conditions_(ConditionsFingerprint(before.descriptor) !=
                            ConditionsFingerprint(after.descriptor)),
        settling_(registry, image, statuses),
        fields_(before.schema.get(), after.schema.get(), MaskedWords()) {}

  void Add(const projections::ResourceEntry& resource) {
    ++all_;
    // Every change makes the replicas settle the kind, which removes what waits for nothing.
    if (changes_conditions_ || (changes_anything_ && resource.is_deleting())) {
      settling_.Add(resource);
    }
    if (resource.is_deleting()) {
      return;
    }
    ++active_;
    scheduled_ += resource.is_scheduled() ? 1U : 0U;
    if (changes_anything_) {
      AddNameAndReferences(resource);
    }
    if (before_.schema != nullptr || after_.schema != nullptr) {
      AddSpec(resource);
    }
  }

  JsonObject Finish(std::size_t unchecked) {
    SayAdapters();
    SayDeletions();
    SayChecks();
    SaySchema();
    for (const auto& [key, change] : fields_.changes()) {
      SayField(key.first, key.second, change);
    }
    Say("more-fields", fields_.specs_with_more(), "further fields are affected in ", "");
    Say("unchecked", changes_anything_ ? unchecked : 0, "the effects on ",
        " are unknown, because the server had no time to check them");
    return {{"refused",
             JsonObject{{"total", refused_}, {"unchecked", unchecked}, {"items", refused_items_}}},
            {"effects", effects_}};
  }

 private:
  void AddNameAndReferences(const projections::ResourceEntry& resource) {
    const auto references = AsRequested(projections::StateOf(resource.table()).references);
    unfit_references_ += CheckReferences(references, after_.descriptor).empty() ? 0U : 1U;
    unfit_names_ += CheckName(resource.name(), after_.descriptor).empty() ? 0U : 1U;
  }

  void AddSpec(const projections::ResourceEntry& resource) {
    const std::string_view text = schemas::Text(resource.table().spec());
    JsonValue spec = ParseJson(text).value.value_or(nullptr);
    fields_.Add(spec);
    if (after_.schema == nullptr || !options_.validates_specs) {
      return;
    }
    if (const JsonArray errors = ErrorsOfStoredSpec(*after_.schema, std::move(spec), text);
        !errors.empty() && ++refused_ <= kRefusedListed) {
      refused_items_.push_back(
          JsonObject{{"id", resource.id()},
                     {"name", resource.name()},
                     {"tenancy", JsonObjectOf(projections::TenancyOf(resource.table()))},
                     {"errors", errors}});
    }
  }

  // The message has the number of resources between `start` and `end`.
  void Say(const char* type, std::size_t count, const std::string& start, const std::string& end,
           const std::string& field = "") {
    if (count > 0) {
      AddEffect(type, count,
                absl::StrFormat("%s%d resource%s%s", start, count, count == 1 ? "" : "s", end),
                field);
    }
  }

  // A kind that loses a safeguard loses it for its later resources too.
  void SayLoss(const char* type, std::size_t count, const std::string& start,
               const std::string& end) {
    if (count == 0 && !before_.descriptor.kind.empty()) {
      AddEffect(type, count, start + "future resources" + end, "");
    }
    Say(type, count, start, end);
  }

  void AddEffect(std::string_view type, std::size_t count, const std::string& message,
                 const std::string& field) {
    JsonObject effect{{"type", type}, {"resources", count}, {"message", message}};
    if (!field.empty()) {
      effect["field"] = field;
    }
    if (changes_anything_ && std::ranges::count(kEffectsToConfirm, type) > 0) {
      effect["needsConfirmation"] = true;
    }
    effects_.emplace_back(std::move(effect));
  }

  void SayAdapters() {
    const projections::SettleForecast::Counts& counts = settling_.counts();
    const std::string dropped = AdaptersOnlyIn(before_, after_);
    Say("removed", counts.removed, "Halo finishes the deletion of ",
        " at once" + (dropped.empty() ? "" : ", without waiting for the cleanup by " + dropped));
    Say("owners-removed", counts.removed_owners, "that also finishes the deletion of ",
        " among their owners");
    if (!dropped.empty()) {
      SayLoss("adapters-dropped", all_ - counts.removed, "a deletion of ",
              " no longer waits for the cleanup by " + dropped);
    }
    if (const std::string added = AdaptersOnlyIn(after_, before_); !added.empty()) {
      Say("adapters-added", all_, "Halo neither reconciles nor removes ",
          " without a report by " + added);
    }
    Say("unreconciled", counts.unreconciled, "the condition Reconciled becomes False for ", "");
    Say("reconciled", counts.reconciled, "the condition Reconciled becomes True for ", "");
    Say("conditions", counts.recomputed, "the conditions of ",
        " change, though Reconciled keeps its status");
  }

  void SayDeletions() {
    const projections::EntityDescriptor& before = before_.descriptor;
    const projections::EntityDescriptor& after = after_.descriptor;
    const std::string delay = absl::StrFormat("deletion_delay goes from %s to %s, which ",
                                              DelayShown(before_), DelayShown(after_));
    if (after.deletion_delay < before.deletion_delay) {
      SayLoss("delay-shortened", active_ - scheduled_,
              delay + "leaves less time to cancel a deletion of ", "");
    } else if (after.deletion_delay > before.deletion_delay) {
      Say("delay-lengthened", scheduled_, delay + "postpones the scheduled deletion of ", "");
    }
    constexpr auto kCascade = projections::OnParentDelete::kCascade;
    if (before.on_parent_delete != kCascade && after.on_parent_delete == kCascade) {
      SayLoss("cascade", active_, "the deletion of an owner is no longer refused because of ",
              ", but deletes them too");
    } else if (before.on_parent_delete == kCascade && after.on_parent_delete != kCascade) {
      Say("restrict", active_, "the deletion of an owner no longer deletes ",
          ", but is refused because of them");
    }
  }

  void SayChecks() {
    Say("names", unfit_names_, "the bounds of names exclude ",
        ", whose files `halo apply` refuses");
    Say("references", unfit_references_, "the references of ",
        " do not fit the definition; they stay, but a write that sets references must fit");
    // With tenants, reports are verified whatever the kind says.
    if (options_.has_tenants ||
        after_.descriptor.verified_reports == before_.descriptor.verified_reports) {
      return;
    }
    if (after_.descriptor.verified_reports) {
      Say("verified-reports", all_, "a report on ",
          " needs the token of its adapter, the system or an admin; stored reports stay");
    } else {
      SayLoss("verification-dropped", all_, "every client can report on ", " in an adapter's name");
    }
  }

  void SaySchema() {
    if (before_.schema != nullptr && after_.schema == nullptr) {
      SayLoss("schema-dropped", active_, "the kind loses its schema, so changes of ",
              " are no longer validated");
    } else if (before_.schema != nullptr && changes_anything_ &&
               DropsRules(*before_.schema, *after_.schema)) {
      SayLoss("rules-dropped", active_,
              after_.schema->has_rules() ? "some validation rules no longer apply to "
                                         : "defaults and validation rules no longer apply to ",
              "");
    }
    const std::string password =
        changes_anything_ ? DroppedPassword(before_.schema.get(), after_.schema.get()) : "";
    if (!password.empty()) {
      SayLoss("passwords-dropped", all_,
              password + " loses `format: password`, so it is no longer masked in ",
              ", nor in the history");
    }
    const std::string wanted = CrdGroupOf(after_);
    const std::string live = CrdGroupOf(before_);
    if (!wanted.empty() && wanted != live && (!live.empty() || all_ > 0)) {
      SayLoss("other-crd-group", all_,
              absl::StrFormat("this CRD is of the group %s, but the kind %s; Halo has one kind for "
                              "each name, so the CRD replaces the schema of ",
                              wanted,
                              live.empty() ? "records no group" : "comes from the group " + live),
              "");
    }
  }

  void SayField(const std::string& path, FieldChanges::Type type,
                const FieldChanges::Change& change) {
    switch (type) {
      case FieldChanges::Type::kDefaultChanged:
        return Say("default-changed", change.specs,
                   absl::StrFormat("the default of %s goes from %s to %s; the old one is in ", path,
                                   change.old_default, change.new_default),
                   ", and the next apply of a file that omits the field replaces it; to keep it, "
                   "write it into the files",
                   path);
      case FieldChanges::Type::kDefaultRemoved:
        return Say(
            "default-removed", change.specs,
            absl::StrFormat("%s loses its default %s, which is in ", path, change.old_default),
            "; the next apply of a file that omits the field removes it, or fails if it is "
            "required; to keep it, write it into the files",
            path);
      case FieldChanges::Type::kDefaultMissing:
        return Say(
            "default-missing", change.specs,
            absl::StrFormat("%s %s the default %s, but is missing from ", path,
                            change.is_required ? "is required and has" : "has", change.new_default),
            "; `halo adapter run` gives it to scripts from their next run on, but other adapters "
            "see it only after a spec's next change; to give it to all now, write the field into "
            "their specs and apply them",
            path);
      case FieldChanges::Type::kDropped:
        return Say("field-dropped", change.specs,
                   "the schema no longer describes " + path + ", which stays in ", "", path);
    }
  }

  const KindDefinition& before_;
  const KindDefinition& after_;
  const ForecastOptions& options_;
  const bool changes_anything_;
  const bool changes_conditions_;
  projections::SettleForecast settling_;
  FieldChanges fields_;
  std::size_t all_ = 0;
  std::size_t active_ = 0;
  std::size_t scheduled_ = 0;
  std::size_t unfit_names_ = 0;
  std::size_t unfit_references_ = 0;
  std::size_t refused_ = 0;
  JsonArray refused_items_;
  JsonArray effects_;
};

}  // namespace

absl::StatusOr<JsonObject> ForecastKindChange(KindCatalog& catalog, const engine::View& view,
                                              const KindDefinition& definition,
                                              const ForecastOptions& options) {
  const std::string& kind = definition.descriptor.kind;
  ASSIGN_OR_RETURN(const auto* image, engine::ImageIn<projections::ResourcesImage>(view));
  ASSIGN_OR_RETURN(const auto* statuses, engine::ImageIn<projections::StatusesImage>(view));
  ASSIGN_OR_RETURN(const Kinds after, catalog.WithChange(view, kind, &definition));
  // Resources can outlive their kind, and no kind is served while the journal contradicts the file.
  const KindsPtr served = catalog.Load(view).value_or(nullptr);
  const KindDefinition before =
      (served == nullptr ? std::nullopt : served->DefinitionOf(kind)).value_or(KindDefinition());
  KindForecast forecast(before, definition, after.registry, *image, *statuses, options);
  std::size_t unchecked = 0;
  for (const projections::ResourceEntry* resource :
       ResourcesSeenBy(projections::TenantScope::UnionOf({{{}, {kind}}}), *image)) {
    if (options.stop.HasPassed()) {
      ++unchecked;
    } else {
      forecast.Add(*resource);
    }
  }
  return forecast.Finish(unchecked);
}

std::string UnconfirmedEffects(const JsonObject& forecast,
                               const std::vector<std::string_view>& confirmed) {
  std::set<std::string> types(confirmed.begin(), confirmed.end());
  std::vector<std::string> messages;
  for (const JsonValue& effect : forecast.at("effects").get_array()) {
    if (const std::string type = TextAt(effect, "type");
        FlagAt(effect, "needsConfirmation") && std::ranges::count(confirmed, type) == 0) {
      types.insert(type);
      messages.push_back(TextAt(effect, "message"));
    }
  }
  return messages.empty() ? ""
                          : absl::StrFormat("%s; if you mean that, give --yes (confirm=%s)",
                                            JoinTexts(messages, "; "), JoinTexts(types, ","));
}

}  // namespace api
