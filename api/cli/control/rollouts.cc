// `halo rollout`.

#include <absl/strings/str_format.h>

#include "api/cli/control/forge_flags.h"
#include "api/cli/control/freeze.h"
#include "api/cli/control/local_policy.h"
#include "api/cli/control/patch.h"
#include "api/cli/control/policy_source.h"
#include "api/cli/core/nouns.h"
#include "api/cli/core/report.h"
#include "api/cli/core/terminal.h"
#include "api/cli/store/storage.h"
#include "api/control/policy/completion_tasks.h"
#include "api/policy/proposals/markdown.h"
#include "api/policy/proposals/pull_request.h"
#include "api/policy/rollouts/exposure.h"
#include "api/policy/rollouts/gates.h"
#include "api/policy/rollouts/moves.h"
#include "api/policy/rollouts/state.h"
#include "api/policy/rollouts/timeline.h"
#include "api/policy/views.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"

namespace api::cli {
namespace {

struct RolloutFlags : SourceFlags {
  std::string name;
  // `status` and `advance` read the controller's state and the metrics from these, if they are set.
  std::string data_dir;
  evidence::ClickHouseOptions clickhouse;
};

struct SimulateFlags : RolloutFlags {
  std::string scenario = "healthy";
  std::string breach_step;  // A name or an index. It implies the scenario `regression`.
  std::string approve_after = "4h";
};

struct MoveFlags : RolloutFlags {
  rollouts::Verb verb = rollouts::Verb::kAdvance;
  std::string reason;
  std::string base;
  proposals::ForgeSettings forge;
  bool dry_run = false;
  bool force = false;
};

// Returns the server's view of the rollout. Fails if the server cannot verify its state.
absl::StatusOr<JsonValue> FetchRollout(const RolloutFlags& flags) {
  ASSIGN_OR_RETURN(const std::string name, PathSegment(flags.name));
  ASSIGN_OR_RETURN(JsonValue view,
                   HavingMember("timeline", CallServer(flags.server, "rollouts/" + name)));
  if (const std::string error = TextAt(view, "stateError"); !error.empty()) {
    return absl::DataLossError("the state of rollout " + flags.name + " is damaged: " + error);
  }
  return view;
}

absl::StatusOr<rollouts::State> RecordedState(const RolloutFlags& flags,
                                              const engine::ViewPtr& stored, bool advances) {
  // An advance must not miss a halt on the server that it asks for the freeze.
  if (!flags.server.url.empty() || (advances && stored == nullptr && HasServer(flags.server))) {
    ASSIGN_OR_RETURN(const JsonValue view, FetchRollout(flags));
    if (const JsonValue& state = ValueAt(view, "state"); state.is_object()) {
      return rollouts::State::Parse(flags.name, CanonicalJson(state));
    }
  } else if (stored != nullptr) {
    return rollouts::State::In(*stored, flags.name);
  }
  return rollouts::State{flags.name};
}

struct Assessment {
  rollouts::State state;  // It has no history unless the flags name a server or a data directory.
  std::vector<rollouts::StepGate> gates = {};
  JsonObject decision = {};
  governance::AdvanceReview review;
};

// Judges the live step with the evidence that the flags name. Without ClickHouse, it takes the
// metrics that the controller saw last. `directory` has the policy.
absl::StatusOr<Assessment> Assess(const RolloutFlags& flags, const rollouts::Rollout& rollout,
                                  const std::string& directory, bool advances) {
  Assessment assessment;
  const engine::Timestamp now = engine::SystemClock().Now();
  engine::ViewPtr stored;
  if (!flags.data_dir.empty()) {
    ASSIGN_OR_RETURN(stored, ViewOfDataDirectory(flags.data_dir));
    assessment.review = governance::AdvanceReview::In(*stored, rollout, now);
  } else if (advances) {
    ASSIGN_OR_RETURN(assessment.review, ReviewOnServer(flags.server, rollout));
  } else {
    assessment.review = governance::AdvanceReview::Of(rollout, now, std::nullopt);
  }
  ASSIGN_OR_RETURN(assessment.state, RecordedState(flags, stored, advances));
  const rollouts::State& state = assessment.state;
  const bool is_recorded = rollout.live >= 0 && state.IsAt(rollout);
  rollouts::StepEvidence known = RecordedEvidence(rollout, state, now);
  if (!flags.clickhouse.url.empty()) {
    ASSIGN_OR_RETURN(const auto plan, PlanOfLiveStep(rollout, known));
    ASSIGN_OR_RETURN(const auto source, evidence::OpenClickHouse(flags.clickhouse));
    if (plan) {
      ASSIGN_OR_RETURN(known.report, evidence::Evaluate(*plan, *source, known.now));
    }
  }
  assessment.gates = GatesOf(rollout, directory, known);
  const bool has_halted = is_recorded && !state.halted.empty();
  if (FailedGate(assessment.gates) == nullptr && GUARD_AGAINST("cli.halt", has_halted)) {
    assessment.gates.push_back({"halt", rollouts::GateStatus::kFail, state.halt_reason});
  }
  const rollouts::NextAction next = assessment.review.Decide(rollout, assessment.gates, known);
  assessment.decision = DecisionJson(next, assessment.gates, known);
  return assessment;
}

JsonValue TimelineOf(const rollouts::Rollout& rollout) {
  const JsonValue view = WrittenJson([&rollout](JsonWriter& json) {
    WriteRollout(rollout.policy, *rollout.policy.FindRollout(rollout.name), json);
  });
  return ValueAt(view, "timeline");
}

void PrintRollouts(const JsonValue& result, std::ostream& out) {
  PrintList(result.get_array(),
            {{"NAME", "name"},
             {"AXIS", "axis"},
             {"STATUS", "status"},
             {"STEP", "step"},
             {"EXPERIMENT", "experiment"}},
            "no rollouts", out);
}

void PrintTimeline(const JsonValue& result, std::ostream& out) {
  PrintFields(result,
              {{"rollout", "timeline.rollout"},
               {"status", "timeline.status"},
               {"change", "timeline.change"},
               {"takes at least", "timeline.minDuration"},
               {"left to a person", "manualOnComplete"}},
              out);
  for (const JsonValue& step : ListAt(result, "timeline.steps")) {
    out << absl::StrFormat("\n%s  %s%s: %s\n", Cell(step, "earliestStart"), Cell(step, "name"),
                           FlagAt(step, "live") ? " (live)" : "", Cell(step, "exposure"));
    PrintFields(step,
                {{"  bake", "bake"},
                 {"  samples", "minSamples"},
                 {"  gates", "gates"},
                 {"  on failure", "onFailure"}},
                out);
  }
}

void PrintGates(const JsonArray& gates, std::ostream& out) {
  PrintList(gates, {{"GATE", "name"}, {"STATUS", "status"}, {"DETAIL", "detail"}}, "no gates apply",
            out);
}

void PrintRolloutStatus(const JsonValue& result, std::ostream& out) {
  PrintFields(result,
              {{"rollout", "rollout"},
               {"status", "status"},
               {"step", "step.name"},
               {"exposure", "step.exposure"},
               {"entered", "state.enteredAt"},
               {"next step", "nextStep"}},
              out);
  PrintGates(ListAt(result, "decision.gates"), out << "\n");
  out << absl::StrFormat("\nnext action: %s (%s)\n", Cell(result, "decision.action"),
                         Cell(result, "decision.reason"));
  if (const JsonArray& history = ListAt(result, "state.history"); !history.empty()) {
    PrintList(history,
              {{"SEQ", "seq"},
               {"AT", "at"},
               {"STEP", "step"},
               {"EVENT", "event"},
               {"KEY", "key"},
               {"DETAIL", "detail"}},
              "", out << "\n");
  }
}

JsonObject StatusOfTimeline(const JsonValue& timeline) {
  const std::string status = TextAt(timeline, "status");
  JsonObject result{{"rollout", TextAt(timeline, "rollout")}, {"status", status}};
  const JsonArray& steps = ListAt(timeline, "steps");
  const auto* live =
      std::ranges::find_if(steps, [](const JsonValue& step) { return FlagAt(step, "live"); });
  const auto* next = live == steps.end() ? steps.begin() : live + 1;
  if (live != steps.end()) {
    result["step"] = *live;
  }
  if (next != steps.end() && status != "aborted" && status != "completed") {
    result["nextStep"] = TextAt(*next, "name");
  }
  return result;
}

absl::StatusOr<JsonValue> StatusOnServer(const RolloutFlags& flags) {
  ASSIGN_OR_RETURN(const JsonValue view, FetchRollout(flags));
  JsonObject result = StatusOfTimeline(ValueAt(view, "timeline"));
  result["decision"] = rollouts::DecisionJson({"none", "the controller has not judged this step"});
  if (const JsonValue& state = ValueAt(view, "state"); state.is_object()) {
    result["state"] = state;
    if (const JsonValue& last = ValueAt(state, "last"); last.is_object()) {
      result["decision"] = last;
    }
  }
  return result;
}

absl::Status RolloutList(const SourceFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const bool is_remote, ReadsServer(flags));
  JsonArray documents;
  const auto add = [&documents](const JsonValue& rollout) {
    documents.push_back(MapAt(rollout, ""));
    documents.back().as_object()["status"] = TextOr(rollout, "status", "draft");
  };
  if (is_remote) {
    ASSIGN_OR_RETURN(const JsonValue views, CallServer(flags.server, "rollouts"));
    if (!views.is_array()) {
      return absl::DataLossError("the server's answer is not a list of rollouts");
    }
    for (const JsonValue& view : views.get_array()) {
      add(ValueAt(view, "rollout"));
    }
  } else {
    ASSIGN_OR_RETURN(const auto loaded, LoadAccepted(flags.directory));
    for (const policy::Document& rollout : loaded->rollouts) {
      add(rollout.json);
    }
  }
  return PrintResult(documents, format, out, PrintRollouts);
}

absl::Status RolloutPlan(const RolloutFlags& flags, Format format, std::ostream& out) {
  constexpr char kTasks[] = "manualOnComplete";
  ASSIGN_OR_RETURN(const bool is_remote, ReadsServer(flags));
  JsonObject result;
  if (is_remote) {
    ASSIGN_OR_RETURN(const std::string name, PathSegment(flags.name));
    ASSIGN_OR_RETURN(const auto view,
                     HavingMember(kTasks, CallServer(flags.server, "rollouts/" + name)));
    result["timeline"] = ValueAt(view, "timeline");
    result[kTasks] = ValueAt(view, kTasks);
  } else {
    ASSIGN_OR_RETURN(const auto loaded, LoadAccepted(flags.directory));
    ASSIGN_OR_RETURN(const auto rollout, rollouts::ReadRollout(*loaded, flags.name));
    result["timeline"] = TimelineOf(rollout);
    result[kTasks] = TasksOnCompletion(*loaded, flags.name);
  }
  return PrintResult(result, format, out, PrintTimeline);
}

absl::Status RolloutStatus(const RolloutFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const bool is_remote, ReadsServer(flags, !flags.data_dir.empty()));
  if (is_remote) {
    return PrintResult(StatusOnServer(flags), format, out, PrintRolloutStatus);
  }
  ASSIGN_OR_RETURN(const auto loaded, LoadAccepted(flags.directory));
  ASSIGN_OR_RETURN(const auto rollout, rollouts::ReadRollout(*loaded, flags.name));
  ASSIGN_OR_RETURN(const Assessment assessment,
                   Assess(flags, rollout, flags.directory, /*advances=*/false));
  JsonObject result = StatusOfTimeline(TimelineOf(rollout));
  result["decision"] = assessment.decision;
  if (!assessment.state.history.empty()) {
    result["state"] =
        WrittenJson([&assessment](JsonWriter& json) { json.Raw(assessment.state.Encode()); });
  }
  return PrintResult(result, format, out, PrintRolloutStatus);
}

// Returns the index of the step at which the metrics get worse, or -1.
absl::StatusOr<int> BreachIndex(const rollouts::Rollout& rollout, const SimulateFlags& flags) {
  const std::string& wanted = flags.breach_step;
  if (flags.scenario == "healthy" && wanted.empty()) {
    return -1;
  }
  for (int i = 0; i < rollout.step_count(); ++i) {
    if (wanted.empty() ? !rollouts::IsRingWide(rollout.step(i))
                       : wanted == TextAt(rollout.step(i), "name") || wanted == std::to_string(i)) {
      return i;
    }
  }
  return absl::NotFoundError(
      absl::StrFormat("rollout %s has no step %s", rollout.name,
                      wanted.empty() ? "with metrics; choose one with --breach-step" : wanted));
}

struct RolloutSimulation {
  rollouts::Rollout rollout;
  std::chrono::seconds now{0};
  JsonArray events = {};

  absl::Status Merge(rollouts::Verb verb) {
    ASSIGN_OR_RETURN(const rollouts::Move move, PlanMove(rollout, verb));
    events.push_back(JsonObject{{"at", "T+" + InDays(now)},
                                {"action", move.action},
                                {"title", move.title},
                                {"edits", JsonTexts(DescribeEdits(move))},
                                {"manual", JsonTexts(move.manual)}});
    if (move.action == "advance") {
      rollout.is_experiment_running = !rollouts::IsRingWide(rollout.step(++rollout.live));
    }
    return absl::OkStatus();
  }

  void Wait(engine::Duration time) { now += std::chrono::ceil<std::chrono::seconds>(time); }

  // Returns the status in which the rollout ends.
  absl::StatusOr<std::string> Run(const std::string& directory, int breach,
                                  engine::Duration approval) {
    rollout.status = "active";
    rollout.live = -1;
    for (int i = 0; i < rollout.step_count(); ++i) {
      RETURN_IF_ERROR(Merge(rollouts::Verb::kAdvance));
      std::vector<rollouts::StepGate> gates = GatesOf(rollout, directory);
      if (i == breach) {
        gates.push_back({"primary", rollouts::GateStatus::kFail, "the regression is simulated"});
      }
      JsonObject& event = events.back().as_object();
      if (FailedGate(gates) != nullptr) {
        const rollouts::NextAction next = DecideNext(rollout, gates);
        event["failure"] = next.reason;
        const bool pauses = next.action == "pause";
        RETURN_IF_ERROR(Merge(pauses ? rollouts::Verb::kPause : rollouts::Verb::kRollBack));
        return pauses ? "paused" : "aborted";
      }
      event["assumed"] = JsonTexts(GatesNotPassed(gates));
      const auto bake = policy::ParseBake(TextAt(rollout.step(i), "bake"));
      if (!bake) {
        return absl::FailedPreconditionError(
            absl::StrFormat("steps[%d].bake is not a duration", i));
      }
      Wait(*bake);
      if (FlagAt(rollout.step(i), "gates.approval")) {
        Wait(approval);
      }
    }
    RETURN_IF_ERROR(Merge(rollouts::Verb::kAdvance));
    return "completed";
  }
};

void PrintSimulation(const JsonValue& result, std::ostream& out) {
  for (const JsonValue& event : ListAt(result, "events")) {
    out << Cell(event, "at") << "  " << Cell(event, "title") << "\n";
    for (const std::string& edit : NamesAt(event, "edits")) {
      out << "  " << Printable(edit) << "\n";
    }
    PrintFields(event,
                {{"  left to a person:", "manual"},
                 {"  assumed to pass:", "assumed"},
                 {"  failure:", "failure"}},
                out);
    out << "\n";
  }
  out << absl::StrFormat(
      "the rollout would be %s at T+%s; no metrics were read and nothing changed\n",
      Cell(result, "outcome"), Cell(result, "duration"));
}

// Walks through the steps with the real rules and assumed evidence.
absl::Status RolloutSimulate(const SimulateFlags& flags, Format format, std::ostream& out) {
  const auto approval = policy::ParseBake(flags.approve_after);
  if (!approval) {
    return absl::InvalidArgumentError("--approve-after must be a duration such as 90m, 4h or 2d");
  }
  ASSIGN_OR_RETURN(const auto loaded, LoadAccepted(flags.directory));
  ASSIGN_OR_RETURN(const auto rollout, rollouts::ReadRollout(*loaded, flags.name));
  ASSIGN_OR_RETURN(const int breach, BreachIndex(rollout, flags));
  RolloutSimulation simulation{rollout};
  ASSIGN_OR_RETURN(const std::string outcome, simulation.Run(flags.directory, breach, *approval));
  const JsonObject result{{"rollout", rollout.name},
                          {"outcome", outcome},
                          {"duration", InDays(simulation.now)},
                          {"events", simulation.events}};
  return PrintResult(result, format, out, PrintSimulation);
}

struct CheckedMove {
  rollouts::Move move;
  std::vector<rollouts::StepGate> gates;  // Only an advance has gates.
};

absl::StatusOr<CheckedMove> CheckMove(const MoveFlags& flags, const std::string& directory) {
  ASSIGN_OR_RETURN(const auto loaded, LoadAccepted(directory));
  ASSIGN_OR_RETURN(const auto rollout, rollouts::ReadRollout(*loaded, flags.name));
  CheckedMove checked;
  ASSIGN_OR_RETURN(checked.move, PlanMove(rollout, flags.verb));
  if (flags.verb == rollouts::Verb::kAdvance) {
    ASSIGN_OR_RETURN(const Assessment assessment,
                     Assess(flags, rollout, directory, /*advances=*/true));
    if (const absl::Status held = assessment.review.Check(); !GUARD("cli.governed", held.ok())) {
      return absl::FailedPreconditionError(Printable(engine::MessageOf(held)));
    }
    checked.gates = assessment.gates;
  }
  const rollouts::StepGate* failed = FailedGate(checked.gates);
  if (!GUARD("cli.failed-gate", failed == nullptr || flags.force)) {
    return absl::FailedPreconditionError(absl::StrFormat(
        "gate %s failed: %s; --force advances anyway", failed->name, failed->detail));
  }
  return checked;
}

// The move was planned from the user's files, which may be older or newer than the base.
absl::Status CheckMoveOnBase(const MoveFlags& flags, const rollouts::Move& move,
                             const std::string& directory) {
  const absl::StatusOr<CheckedMove> there = CheckMove(flags, directory);
  if (GUARD("cli.same-move-on-base",
            there.ok() && DescribeEdits(there->move) == DescribeEdits(move))) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(
      "your files differ from the base branch on origin, so pull or push first; there, " +
      (there.ok() ? "the move needs other edits" : engine::MessageOf(there.status())));
}

std::string BodyOfMove(const CheckedMove& checked, const std::string& author,
                       const std::string& reason) {
  std::string body =
      absl::StrFormat("%s asks for this change: %s\n\nReason:\n\n%s", proposals::CodeSpan(author),
                      proposals::CodeSpan(checked.move.title), proposals::InertText(reason));
  body += MoveInMarkdown(checked.move, checked.gates);
  if (FailedGate(checked.gates) != nullptr) {
    body += "\n**A gate failed, and the author overrode it with `--force`.**\n";
  }
  return body;
}

// A new error that servers tolerate must not keep anybody from stopping a rollout.
proposals::NewErrors NewErrorsOf(const MoveFlags& flags) {
  return flags.verb == rollouts::Verb::kAdvance ? proposals::NewErrors::kRefuse
                                                : proposals::NewErrors::kAllow;
}

absl::StatusOr<std::string> ProposeMove(const MoveFlags& flags, const CheckedMove& checked) {
  const auto git = [&flags](const char* command, const char* argument) {
    return proposals::RunProgram(flags.directory, {"git", command, argument}, {});
  };
  ASSIGN_OR_RETURN(const std::string commit, git("rev-parse", "HEAD"));
  const std::string author = git("config", "user.email").value_or("halo");
  // The same command on the same commit finds its pull request again.
  const proposals::PullRequest request{
      .branch_prefix = checked.move.branch_prefix,
      .intent = commit + "\n" + flags.base + "\n" + flags.reason,
      .title = checked.move.title,
      .body = BodyOfMove(checked, author, flags.reason),
      .edits = checked.move.edits,
      .new_errors = NewErrorsOf(flags),
      .check_base =
          [&](const std::string& base) { return CheckMoveOnBase(flags, checked.move, base); },
      .must_be_open = true};
  return proposals::OpenPullRequest(
      {.directory = flags.directory, .base = flags.base, .forge = flags.forge}, request);
}

absl::StatusOr<std::string> PatchOfMove(const MoveFlags& flags, const CheckedMove& checked) {
  ASSIGN_OR_RETURN(const auto changes,
                   proposals::PlanEdits(flags.directory, checked.move.edits, NewErrorsOf(flags)));
  return UnifiedDiff(changes);
}

void PrintMove(const JsonValue& result, std::ostream& out) {
  out << Cell(result, "title") << "\n\n";
  if (const JsonArray& gates = ListAt(result, "gates"); !gates.empty()) {
    PrintGates(gates, out);
    out << "\n";
  }
  for (const std::string& task : NamesAt(result, "manual")) {
    out << "left to a person: " << Printable(task) << "\n\n";
  }
  if (result.get_object().contains("patch")) {
    out << PrintableLines(TextAt(result, "patch"));
  } else {
    PrintPullRequest(result, out);
  }
}

// Opens a pull request, and leaves the user's checkout as it is.
absl::Status RolloutMove(const MoveFlags& flags, Format format, std::ostream& out) {
  if (engine::Trim(flags.reason, " \t\r\n").empty() || flags.reason.size() > 1000) {
    return absl::InvalidArgumentError("--reason must have 1 to 1000 bytes");
  }
  ASSIGN_OR_RETURN(const CheckedMove checked, CheckMove(flags, flags.directory));
  const auto made = flags.dry_run ? PatchOfMove(flags, checked) : ProposeMove(flags, checked);
  RETURN_IF_ERROR(AsPolicyError(made.status()));
  const JsonObject result{{"action", checked.move.action},
                          {"title", checked.move.title},
                          {"gates", GatesJson(checked.gates)},
                          {"manual", JsonTexts(checked.move.manual)},
                          {flags.dry_run ? "patch" : "prURL", *made}};
  return PrintResult(result, format, out, PrintMove);
}

MoveFlags& BindMove(Command& command) {
  auto& flags = BindDocument(command, RolloutMove);
  command.Add("--reason", &flags.reason, "the reason for the pull request", {.required = true});
  command.Add("--base", &flags.base, "the base branch (the default branch of origin)");
  AddForgeFlags(command, flags.forge);
  command.Add("--dry-run", &flags.dry_run, "print the diff and open nothing");
  return flags;
}

RolloutFlags& BindRolloutReader(Command& command, CommandFunction<RolloutFlags> function) {
  auto& flags = BindEither(command, function);
  command.Add("NAME", &flags.name, "its name in the policy", {.required = true});
  return flags;
}

void AddGateSources(Command& command, RolloutFlags& flags) {
  command.Add("--data-dir", &flags.data_dir, "a data directory with the controller's state",
              {.excludes = {"--server"}});
  AddClickHouseFlags(command, flags.clickhouse).rules.required = false;
}

}  // namespace

void AddRolloutCommands(Command& halo) {
  Command& rollout = halo.AddCommand("rollout", "inspect rollouts and move them by pull request",
                                     "halo rollout list");
  const auto add = [&rollout](const std::string& name, const char* what,
                              const char* more) -> Command& {
    return rollout.AddCommand(name, what, "halo rollout " + name + " " + more);
  };
  BindEither(add("list", "list the rollouts", "--policy-dir ./policy"), RolloutList);
  BindRolloutReader(add("plan", "show each step and its earliest start", "new-opus"), RolloutPlan);
  Command& status = add("status", "show the live step's gates and the history", "new-opus");
  AddGateSources(status, BindRolloutReader(status, RolloutStatus));
  status.Find("--server").rules.excludes.clear();  // Released scripts give both; the server wins.
  Command& simulate = add("simulate", "walk through the steps with assumed evidence",
                          "new-opus --breach-step canary-25");
  auto& flags = BindDocument(simulate, RolloutSimulate);
  simulate.Add("--scenario", &flags.scenario, "regression fails the first step with metrics",
               {.choices = {"healthy", "regression"}});
  simulate.Add("--breach-step", &flags.breach_step,
               "the step that fails: its name, or its index from 0");
  simulate.Add("--approve-after", &flags.approve_after, "how long an approval takes (4h)");
  Command& advance = add("advance", "open a pull request for the next step, or to complete",
                         "new-opus --reason 'errors are flat'");
  MoveFlags& advancing = BindMove(advance);
  advance.Add("--force", &advancing.force, "override a failed gate");
  AddServerFlags(advance, advancing.server).help =
      "the server with the controller's state, the freeze and the approvals";
  AddGateSources(advance, advancing);
  AddRolloutApprovals(rollout);
  Command& pause =
      add("pause", "open a pull request that holds the live step", "new-opus --reason holidays");
  BindMove(pause).verb = rollouts::Verb::kPause;
  Command& rollback = add("rollback", "open a pull request that undoes the rollout",
                          "new-opus --reason 'too many errors'");
  rollback.alias = "abort";
  BindMove(rollback).verb = rollouts::Verb::kRollBack;
}

}  // namespace api::cli
