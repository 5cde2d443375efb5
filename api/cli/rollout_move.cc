// `halo rollout advance`, `pause` and `rollback`.

#include <absl/strings/str_format.h>

#include "api/cli/document_commands.h"
#include "api/cli/local_policy.h"
#include "api/cli/patch.h"
#include "api/cli/report.h"
#include "api/cli/rollout_assessment.h"
#include "api/cli/terminal.h"
#include "api/policy/proposals/markdown.h"
#include "api/policy/proposals/pull_request.h"
#include "api/policy/rollouts/gates.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"

namespace api::cli {
namespace {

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
    ASSIGN_OR_RETURN(const Assessment assessment, Assess(flags, rollout, directory));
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
  return proposals::OpenPullRequest({.directory = flags.directory, .base = flags.base}, request);
}

absl::StatusOr<std::string> PatchOfMove(const MoveFlags& flags, const CheckedMove& checked) {
  ASSIGN_OR_RETURN(const auto changes,
                   proposals::PlanEdits(flags.directory, checked.move.edits, NewErrorsOf(flags)));
  return UnifiedDiff(changes);
}

void PrintMove(const JsonValue& result, std::ostream& out) {
  out << Cell(result, "title") << "\n\n";
  if (const JsonArray& gates = ListAt(result, "gates"); !gates.empty()) {
    PrintList(gates, {{"GATE", "name"}, {"STATUS", "status"}, {"DETAIL", "detail"}}, "", out);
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

}  // namespace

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

}  // namespace api::cli
