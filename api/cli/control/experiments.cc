// `halo exp`.

#include <absl/strings/str_format.h>
#include <fcntl.h>
#include <sys/file.h>

#include "api/cli/control/local_policy.h"
#include "api/cli/control/policy_source.h"
#include "api/cli/core/nouns.h"
#include "api/cli/core/report.h"
#include "api/cli/core/style.h"
#include "api/cli/core/terminal.h"
#include "api/cli/store/storage.h"
#include "api/policy/evidence/evaluate.h"
#include "api/policy/evidence/run.h"
#include "api/policy/evidence/verdicts_file.h"
#include "api/policy/proposals/policy_edit.h"
#include "api/policy/views.h"
#include "engine/base/disk.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace api::cli {
namespace {

struct ExperimentFlags : SourceFlags {
  std::string name;
  std::string status;
  std::string verdicts_file;
  evidence::ClickHouseOptions clickhouse;
  std::string data_dir;
  std::string since;
};

JsonValue ExperimentJson(const policy::Experiment& experiment,
                         const evidence::ReportsByName& verdicts) {
  const auto found = verdicts.find(experiment.name);
  const std::string verdict = found == verdicts.end() ? "" : found->second.Encode();
  return WrittenJson([&](JsonWriter& json) { WriteExperiment(experiment, json, verdict); });
}

absl::StatusOr<policy::Experiment> ExperimentNamed(const std::string& name,
                                                   const policy::Policy& org) {
  const policy::Experiment* experiment = org.FindExperiment(name);
  if (experiment == nullptr) {
    return absl::NotFoundError("the policy has no experiment " + name);
  }
  return *experiment;
}

absl::StatusOr<policy::Experiment> LoadExperiment(const ExperimentFlags& flags) {
  ASSIGN_OR_RETURN(const auto loaded, LoadAccepted(flags.directory));
  return ExperimentNamed(flags.name, *loaded);
}

absl::StatusOr<std::optional<evidence::ExperimentRun>> RecordedRun(const ExperimentFlags& flags) {
  if (!flags.server.url.empty()) {
    ASSIGN_OR_RETURN(const std::string name, PathSegment(flags.name));
    ASSIGN_OR_RETURN(const JsonValue view,
                     HavingMember("variants", CallServer(flags.server, "experiments/" + name)));
    if (const JsonValue& run = ValueAt(view, "run"); run.is_object()) {
      return evidence::ExperimentRun::From(run);
    }
  } else if (!flags.data_dir.empty()) {
    ASSIGN_OR_RETURN(const engine::ViewPtr view, ViewOfDataDirectory(flags.data_dir));
    return evidence::ExperimentRun::In(*view, flags.name);
  }
  return std::nullopt;
}

// The result has no `since` if all rows count.
absl::StatusOr<evidence::ExperimentRun> RunToAnalyze(const ExperimentFlags& flags,
                                                     const policy::Policy& org,
                                                     const policy::Experiment& experiment) {
  if (!flags.since.empty()) {
    const auto since = engine::ParseTimestamp(flags.since);
    if (!since) {
      return absl::InvalidArgumentError("--since must be a time such as 2026-10-22T09:00:00Z");
    }
    return evidence::ExperimentRun{"", since};
  }
  ASSIGN_OR_RETURN(const auto run, RecordedRun(flags));
  if (!run) {
    return evidence::ExperimentRun();
  }
  if (run->treatment != evidence::TreatmentDigest(org, experiment) ||
      (run->has_ended && experiment.status == "running")) {
    return absl::FailedPreconditionError("the controller has not seen this run of experiment " +
                                         flags.name +
                                         "; wait for its next tick, or give --since instead");
  }
  return *run;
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

void PrintVerdicts(const JsonValue& result, std::ostream& out) {
  PrintList(result.get_array(),
            {{"NAME", "name"},
             {"TYPE", "type"},
             {"STATUS", "status"},
             {"VERDICT", "verdict.verdict"},
             {"EVALUATED", "verdict.evaluatedAt"},
             {"REASON", "verdict.reason"}},
            "no experiments", out);
}

void PrintGuardrailResults(const JsonArray& guardrails, std::ostream& out) {
  TableRows rows = {{"GUARDRAIL", "SOURCE", "RESULT", "REGRESSION", "INTERVAL", "LIMIT"}};
  for (const JsonValue& guardrail : guardrails) {
    const bool is_absolute = FlagAt(guardrail, "absolute");
    const auto figure = [&](const char* path) {
      const double number = NumberAt(guardrail, path);
      return is_absolute ? absl::StrFormat("%.4g", number)
                         : absl::StrFormat("%.4g%%", 100 * number);
    };
    const std::string status = Cell(guardrail, "result.status");
    const std::string lower = figure("result.lower");
    const std::string upper = figure("result.upper");
    const bool has_interval = status != evidence::kInconclusive || lower != upper;
    rows.push_back({Cell(guardrail, "metric"), Cell(guardrail, "source"), status,
                    has_interval || lower != "0%" ? figure("result.regression") : "",
                    has_interval ? absl::StrFormat("%s to %s", lower, upper) : "",
                    is_absolute ? "0" : figure("result.maxRegression")});
  }
  PrintTable(std::move(rows), out);
}

void PrintVerdict(const JsonValue& row, std::ostream& out) {
  const auto primary = [&row](const std::string& name) { return NumberAt(row, "primary." + name); };
  const std::string effect =
      absl::StrFormat("%+.4g (%g%% interval: %.4g to %.4g)", primary("effect"),
                      100 * primary("confidence"), primary("lower"), primary("upper"));
  TableRows rows = {
      {"experiment", Cell(row, "experiment")},
      {"verdict", Cell(row, "verdict")},
      {"reason", Cell(row, "reason")},
      {"source", Cell(row, "source")},
      {"samples", absl::StrFormat("%s %s, %s %s", Cell(row, "control"), Cell(row, "nControl"),
                                  Cell(row, "treatment"), Cell(row, "nTreatment"))},
      {"effect", ValueAt(row, "primary").is_null() ? "" : effect},
      {"evaluated", Cell(row, "evaluatedAt")}};
  // Released scripts do not expect this row.
  if (IsTerminalStream(out)) {
    rows.push_back({"rows", TextAt(row, "since").empty() ? "all" : "since " + Cell(row, "since")});
  }
  PrintTable(std::move(rows), out);
  if (const JsonArray& guardrails = ListAt(row, "guardrails"); !guardrails.empty()) {
    PrintGuardrailResults(guardrails, out << "\n");
  }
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
  PrintList(ListAt(result, "variants"),
            {{"VARIANT", "name"},
             {"WEIGHT", "weight"},
             {"CONTROL", "control"},
             {"PROFILE", "profile"},
             {"ROUTES", "routes"}},
            "no variants", out << "\n");
  PrintList(
      ListAt(result, "metrics.guardrails"),
      {{"GUARDRAIL", "metric"}, {"DIRECTION", "direction"}, {"MAX REGRESSION", "maxRegression"}},
      "no guardrails", out << "\n");
  if (const JsonValue& verdict = ValueAt(result, "verdict"); verdict.is_object()) {
    PrintVerdict(verdict, out << "\n");
  }
}

void PrintNewStatus(const JsonValue& result, std::ostream& out) {
  out << absl::StrFormat("experiment %s is now %s in %s\n", Cell(result, "experiment"),
                         Cell(result, "status"), Cell(result, "file"));
}

absl::Status ExperimentList(const ExperimentFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const bool is_remote, ReadsServer(flags, !flags.verdicts_file.empty()));
  if (is_remote) {
    ASSIGN_OR_RETURN(const JsonValue answer, CallServer(flags.server, "experiments"));
    return answer.is_array() ? PrintResult(answer, format, out, PrintVerdicts)
                             : absl::UnavailableError("the answer is not a list of experiments");
  }
  ASSIGN_OR_RETURN(const auto loaded, LoadAccepted(flags.directory));
  ASSIGN_OR_RETURN(const auto verdicts, evidence::ReadVerdicts(flags.verdicts_file));
  JsonArray experiments;
  for (const policy::Experiment& experiment : loaded->experiments) {
    experiments.push_back(ExperimentJson(experiment, verdicts));
  }
  return PrintResult(experiments, format, out,
                     flags.verdicts_file.empty() ? PrintExperiments : PrintVerdicts);
}

absl::Status ExperimentShow(const ExperimentFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const bool is_remote, ReadsServer(flags, !flags.verdicts_file.empty()));
  if (is_remote) {
    ASSIGN_OR_RETURN(const std::string name, PathSegment(flags.name));
    const auto answer = CallServer(flags.server, "experiments/" + name);
    return PrintResult(HavingMember("variants", answer), format, out, PrintExperiment);
  }
  ASSIGN_OR_RETURN(const policy::Experiment experiment, LoadExperiment(flags));
  ASSIGN_OR_RETURN(const auto verdicts, evidence::ReadVerdicts(flags.verdicts_file));
  return PrintResult(ExperimentJson(experiment, verdicts), format, out, PrintExperiment);
}

// Evaluates the experiment once, whatever its status, and acts on nothing.
absl::Status ExperimentAnalyze(const ExperimentFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const auto loaded, LoadAccepted(flags.directory));
  ASSIGN_OR_RETURN(const policy::Experiment experiment, ExperimentNamed(flags.name, *loaded));
  ASSIGN_OR_RETURN(evidence::Plan plan, evidence::PlanOf(experiment));
  ASSIGN_OR_RETURN(const auto run, RunToAnalyze(flags, *loaded, experiment));
  plan.since = run.since;
  // `--since` only selects rows, and may lie long before the run.
  plan.started_at = flags.since.empty() ? run.started_at() : std::nullopt;
  ASSIGN_OR_RETURN(const auto source, evidence::OpenClickHouse(flags.clickhouse));
  ASSIGN_OR_RETURN(const evidence::Report report,
                   evidence::Evaluate(plan, *source, engine::SystemClock().Now()));
  if (!flags.verdicts_file.empty()) {
    RETURN_IF_ERROR(evidence::UpsertVerdicts(flags.verdicts_file, {report}));
  }
  return PrintResult(report.ToJson(), format, out, PrintVerdict);
}

absl::Status ExperimentSet(const ExperimentFlags& flags, Format format, std::ostream& out) {
  // Commands take turns where the file system has locks, so that none undoes another's edit.
  const engine::Fd directory(open(flags.directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  flock(directory.get(), LOCK_EX);
  ASSIGN_OR_RETURN(const policy::Experiment experiment, LoadExperiment(flags));
  const std::string from = TextOr(experiment.json, "status", "draft");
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

void AddVerdictSources(Command& command, ExperimentFlags& flags) {
  command.Add("--verdicts-file", &flags.verdicts_file, "a JSON file with verdicts to show");
  AddSourceFlags(command, flags).rules.excludes.emplace_back("--verdicts-file");
}

}  // namespace

void AddExperimentCommands(Command& halo) {
  Command& exp = halo.AddCommand("exp", "list, analyze, start, pause or conclude experiments",
                                 "halo exp list");
  Command& list =
      exp.AddCommand("list", "list the experiments", "halo exp list --policy-dir ./policy");
  AddVerdictSources(list, list.Bind(ExperimentList));
  Command& show = exp.AddCommand("show", "show variants, metrics, stopping rule and verdict",
                                 "halo exp show opus-canary");
  auto& shown = show.Bind(ExperimentShow);
  show.Add("NAME", &shown.name, "its name in the policy", {.required = true});
  AddVerdictSources(show, shown);
  Command& analyze =
      exp.AddCommand("analyze", "evaluate the evidence once and print the verdict",
                     "halo exp analyze opus-canary --clickhouse-url http://localhost:8123");
  auto& analysis = BindDocument(analyze, ExperimentAnalyze);
  AddClickHouseFlags(analyze, analysis.clickhouse);
  analyze.Add("--verdicts-file", &analysis.verdicts_file, "a JSON file that gets the verdict");
  AddServerFlags(analyze, analysis.server).help =
      "count only the run that this server has recorded; set HALO_TOKEN or HALO_SESSION";
  analyze.Add("--data-dir", &analysis.data_dir, "count only the run in this data directory",
              {.excludes = {"--server"}});
  analyze.Add("--since", &analysis.since, "count only rows from this RFC 3339 time on",
              {.excludes = {"--server", "--data-dir"}});
  const auto add_verb = [&exp](const std::string& verb, const std::string& status) {
    Command& command = exp.AddCommand(verb, "set the status to " + status + " in the YAML file",
                                      "halo exp " + verb + " opus-canary");
    BindDocument(command, ExperimentSet).status = status;
  };
  add_verb("start", "running");
  add_verb("pause", "paused");
  add_verb("conclude", "concluded");
  Command& propose =
      exp.AddCommand("propose", "ask the server for a pull request that sets the status",
                     "halo exp propose opus-canary --status paused");
  auto& flags = BindRemote(propose, ExperimentPropose);
  propose.Add("NAME", &flags.name, "the experiment", {.required = true});
  propose.Add("--status", &flags.status, "the new status",
              {.required = true, .choices = {"running", "paused", "concluded"}});
}

}  // namespace api::cli
