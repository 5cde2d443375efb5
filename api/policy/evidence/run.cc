#include "api/policy/evidence/run.h"

#include "api/policy/evidence/foreign_json.h"
#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/sha256.h"
#include "engine/base/status_macros.h"
#include "projections/documents.h"

namespace api::evidence {

ExperimentRun ExperimentRun::From(const JsonValue& json) {
  return {TextAt(json, "treatment"), engine::ParseTimestamp(TextAt(json, "since")),
          FlagAt(json, "ended"), engine::ParseTimestamp(TextAt(json, "firstSeen"))};
}

absl::StatusOr<std::optional<ExperimentRun>> ExperimentRun::In(const engine::View& view,
                                                               const std::string& experiment) {
  ASSIGN_OR_RETURN(const auto* documents, engine::ImageIn<projections::ControllerState>(view));
  const projections::Document* stored = documents->Find({kRunKind, experiment});
  if (stored == nullptr) {
    return std::nullopt;
  }
  return From(ParseForeignJson(stored->body).value.value_or(nullptr));
}

JsonValue ExperimentRun::ToJson() const {
  JsonObject json{{"treatment", treatment}, {"ended", has_ended}};
  if (since) {
    json["since"] = engine::FormatTimestamp(*since);
  }
  if (first_seen) {
    json["firstSeen"] = engine::FormatTimestamp(*first_seen);
  }
  return json;
}

std::string TreatmentDigest(const policy::Policy& policy, const policy::Experiment& experiment) {
  JsonObject variants;
  for (const JsonValue& variant : ListAt(experiment.json, "variants")) {
    JsonObject content = MapAt(variant, "");
    content.erase("weight");
    // The control's profile and the ancestors are shared with users outside the experiment.
    const policy::Profile* profile = policy.FindProfile(TextAt(variant, "profile"));
    if (profile != nullptr && !FlagAt(variant, "control")) {
      content["profile"] = profile->json;
    }
    variants[TextAt(variant, "name")] = std::move(content);
  }
  return engine::ToHex(engine::Sha256Of(experiment.axis + CanonicalJson(variants)));
}

ExperimentRun NextRun(const std::optional<ExperimentRun>& recorded, const policy::Policy& policy,
                      const policy::Experiment& experiment, engine::Timestamp now) {
  const std::string treatment = TreatmentDigest(policy, experiment);
  // An experiment that ran before an upgrade or an import keeps its evidence.
  ExperimentRun run = recorded.value_or(ExperimentRun{treatment});
  if (experiment.status != "running") {
    run.has_ended = true;
  } else if (GUARD_AGAINST("evidence.new-run", run.has_ended) ||
             GUARD_AGAINST("evidence.new-treatment", run.treatment != treatment)) {
    run = {treatment, now};
  }
  return run;
}

}  // namespace api::evidence
