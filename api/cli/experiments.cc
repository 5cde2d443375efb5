// `halo exp`.

#include <absl/strings/str_format.h>
#include <fcntl.h>
#include <sys/file.h>

#include "api/cli/document_commands.h"
#include "api/cli/local_policy.h"
#include "api/cli/report.h"
#include "api/policy_routes/views.h"
#include "api/proposals/policy_edit.h"
#include "engine/base/disk.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace api::cli {
namespace {

JsonValue ExperimentJson(const policy::Experiment& experiment) {
  return WrittenJson([&experiment](JsonWriter& json) { WriteExperiment(experiment, json); });
}

absl::StatusOr<JsonValue> LoadExperiment(const ExperimentFlags& flags) {
  ASSIGN_OR_RETURN(const auto loaded, LoadAccepted(flags.directory));
  const policy::Experiment* experiment = loaded->FindExperiment(flags.name);
  if (experiment == nullptr) {
    return absl::NotFoundError("the policy has no experiment " + flags.name);
  }
  return ExperimentJson(*experiment);
}

bool MayChangeStatus(const std::string& from, const std::string& to) {
  return from != to &&
         (from == "running" || from == "paused" || (from == "draft" && to == "running"));
}

void PrintExperiments(const JsonValue& result, std::ostream& out) {
  PrintList(result.get_array(),
            {{"NAME", "name"},
             {"TYPE", "type"},
             {"AXIS", "axis"},
             {"STATUS", "status"},
             {"RINGS", "rings"}},
            "no experiments", out);
}

void PrintExperiment(const JsonValue& result, std::ostream& out) {
  PrintFields(result,
              {{"experiment", "name"},
               {"type", "type"},
               {"axis", "axis"},
               {"status", "status"},
               {"rings", "rings"},
               {"sample rate", "sampleRate"},
               {"primary", "metrics.primary"},
               {"stopping", "stopping"}},
              out);
  PrintList(policy::ListAt(result, "variants"),
            {{"VARIANT", "name"},
             {"WEIGHT", "weight"},
             {"CONTROL", "control"},
             {"PROFILE", "profile"},
             {"ROUTES", "routes"}},
            "no variants", out << "\n");
  PrintList(
      policy::ListAt(result, "metrics.guardrails"),
      {{"GUARDRAIL", "metric"}, {"DIRECTION", "direction"}, {"MAX REGRESSION", "maxRegression"}},
      "no guardrails", out << "\n");
}

void PrintNewStatus(const JsonValue& result, std::ostream& out) {
  out << absl::StrFormat("experiment %s is now %s in %s\n", Cell(result, "experiment"),
                         Cell(result, "status"), Cell(result, "file"));
}

}  // namespace

absl::Status ExperimentList(const PolicyFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const auto loaded, LoadAccepted(flags.directory));
  JsonArray experiments;
  for (const policy::Experiment& experiment : loaded->experiments) {
    experiments.push_back(ExperimentJson(experiment));
  }
  return PrintResult(experiments, format, out, PrintExperiments);
}

absl::Status ExperimentShow(const ExperimentFlags& flags, Format format, std::ostream& out) {
  return PrintResult(LoadExperiment(flags), format, out, PrintExperiment);
}

absl::Status ExperimentSet(const ExperimentFlags& flags, Format format, std::ostream& out) {
  // Commands take turns where the file system has locks, so that none undoes another's edit.
  const engine::Fd directory(open(flags.directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  flock(directory.get(), LOCK_EX);
  ASSIGN_OR_RETURN(const JsonValue experiment, LoadExperiment(flags));
  const std::string from = policy::TextAt(experiment, "status");
  if (!GUARD("cli.experiment-status", MayChangeStatus(from, flags.status))) {
    return absl::FailedPreconditionError(
        "experiment " + flags.name +
        (from == flags.status ? " is already " : " cannot go from " + from + " to ") +
        flags.status);
  }
  const auto changes = proposals::PlanEdits(
      flags.directory, {{"Experiment", flags.name, {"status"}, JsonValue(flags.status)}});
  RETURN_IF_ERROR(AsPolicyError(changes.status()));
  RETURN_IF_ERROR(AsPolicyError(proposals::WriteChanges(flags.directory, *changes)));
  const JsonObject result{{"experiment", flags.name},
                          {"from", from},
                          {"status", flags.status},
                          {"file", changes->front().path}};
  return PrintResult(result, format, out, PrintNewStatus);
}

absl::Status ExperimentPropose(const ExperimentFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const std::string name, PathSegment(flags.name));
  const auto answer =
      CallPolicyWriter(flags.server, "experiments/" + name + "/status", {{"status", flags.status}});
  return PrintResult(HavingMember("prURL", answer), format, out, PrintPullRequest);
}

}  // namespace api::cli
