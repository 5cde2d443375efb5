// `halo policy` and `halo whoami`.

#include <algorithm>
#include <charconv>
#include <iostream>
#include <sstream>

#include <absl/strings/str_format.h>

#include "api/cli/control/local_policy.h"
#include "api/cli/control/policy_source.h"
#include "api/cli/core/nouns.h"
#include "api/cli/core/style.h"
#include "api/cli/core/terminal.h"
#include "api/common/typed_groups.h"
#include "api/policy/load.h"
#include "api/policy/snapshot.h"
#include "api/policy/spellings.h"
#include "api/policy/unenforced.h"
#include "api/policy/views.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"

namespace api::cli {
namespace {

struct PolicyCheckFlags : PolicyFlags {
  std::vector<std::string> users;
};

// Splits a line of a failed load: `file:line: cause` or `file: cause`.
policy::Issue IssueOfLine(std::string_view line) {
  policy::Issue issue;
  const std::size_t end = line.find(": ");
  if (end == std::string_view::npos) {
    issue.message = line;
    return issue;
  }
  issue.message = line.substr(end + 2);
  const std::string_view place = line.substr(0, end);
  const std::size_t colon = place.rfind(':');
  if (colon != std::string_view::npos) {
    std::from_chars(place.begin() + colon + 1, place.end(), issue.line);
  }
  issue.file = issue.line == 0 ? place : place.substr(0, colon);
  return issue;
}

void PrintIssues(const CheckedPolicy& checked, std::ostream& out) {
  for (const policy::Issue& issue : checked.issues) {
    const Tone tone = issue.is_error ? Tone::kBad : Tone::kWaiting;
    out << Toned(out, tone, Printable(issue.ToString())) << "\n";
  }
}

JsonObject CheckAsJson(const CheckedPolicy& checked, bool is_valid) {
  JsonArray issues;
  for (const policy::Issue& issue : checked.issues) {
    issues.push_back(JsonObject{{"file", issue.file},
                                {"line", issue.line},
                                {"severity", issue.severity()},
                                {"path", issue.path},
                                {"message", issue.message}});
  }
  JsonObject result{{"valid", is_valid}, {"accepted", !!checked.accepted}, {"issues", issues}};
  if (checked.accepted) {
    result["digest"] = checked.accepted->digest;
  }
  return result;
}

absl::Status PolicyCheck(const PolicyCheckFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(CheckedPolicy checked, CheckDirectory(flags.directory));
  for (const std::string& user : checked.accepted ? TrimmedEntries(flags.users) : policy::Names()) {
    std::ranges::move(NearMisses(*checked.accepted, user, {}), std::back_inserter(checked.issues));
  }
  const auto errors = std::ranges::count(checked.issues, true, &policy::Issue::is_error);
  if (format == Format::kJson) {
    PrintJsonLine(CheckAsJson(checked, errors == 0), out);
  } else {
    PrintIssues(checked, out);
    if (errors == 0) {
      out << "the policy is valid: " << checked.accepted->digest << "\n";
    }
  }
  return errors == 0 ? absl::OkStatus()
                     : absl::FailedPreconditionError(absl::StrFormat(
                           "the policy has %d error%s; a server would %s it", errors,
                           errors == 1 ? "" : "s", checked.accepted ? "still serve" : "refuse"));
}

absl::Status PolicyCompile(const PolicyFlags& flags, Format /*format*/, std::ostream& out) {
  ASSIGN_OR_RETURN(const auto loaded, LoadAccepted(flags.directory));
  out << policy::WriteSnapshot(*loaded) << "\n" << std::flush;
  return out.good() ? absl::OkStatus() : absl::DataLossError("the snapshot could not be written");
}

absl::StatusOr<JsonValue> AssignmentOfUser(const UserFlags& flags) {
  const std::string_view user = engine::Trim(flags.user);
  if (user.empty()) {
    return absl::InvalidArgumentError("--user must not be empty");
  }
  ASSIGN_OR_RETURN(const bool is_remote, ReadsServer(flags));
  if (is_remote) {
    return HavingMember("assignments", CallServer(flags.server, "whoami?" + QueryOfUser(flags)));
  }
  ASSIGN_OR_RETURN(const auto loaded, LoadAccepted(flags.directory));
  const policy::Names groups = TypedGroups(flags.groups);
  return WrittenJson([&](JsonWriter& json) {
    WriteAssignment(*loaded, user, groups, json, NearMisses(*loaded, user, groups));
  });
}

struct WhoamiFlags : UserFlags {
  bool has_user = false;
};

absl::Status Whoami(const WhoamiFlags& flags, Format format, std::ostream& out) {
  if (!flags.has_user) {
    return flags.has_directory || !flags.groups.empty()
               ? absl::InvalidArgumentError("--user is required with --policy-dir or --groups")
               : ShowOwnGrants(flags.server, format, out);
  }
  ASSIGN_OR_RETURN(const JsonValue answer, AssignmentOfUser(flags));
  if (format == Format::kJson) {
    PrintJsonLine(answer, out);
    return absl::OkStatus();
  }
  TableRows rows;
  for (const char* field : {"user", "ring", "profile", "release"}) {
    rows.push_back({field, TextAt(answer, field)});
  }
  // Released scripts do not expect these rows.
  for (const std::string& group :
       IsTerminalStream(out) ? NamesAt(answer, "groups") : policy::Names()) {
    rows.push_back({"group", group});
  }
  for (const JsonValue& assignment : ListAt(answer, "assignments")) {
    rows.push_back({"experiment " + TextAt(assignment, "experiment"),
                    absl::StrFormat("%s (%s)", TextOr(assignment, "variant", "no variant"),
                                    TextAt(assignment, "status"))});
  }
  PrintTable(std::move(rows), out);
  for (const std::string& warning : NamesAt(answer, "warnings")) {
    std::cerr << Printable(warning) << "\n";
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<CheckedPolicy> CheckDirectory(const std::string& directory) {
  const auto loaded = policy::Load(directory);
  if (loaded.ok()) {
    CheckedPolicy checked{GUARD("cli.refused-policy", !(*loaded)->Refusal()) ? *loaded : nullptr,
                          (*loaded)->IssuesAt(engine::SystemClock().Now())};
    std::ranges::move(policy::UnenforcedSections(**loaded), std::back_inserter(checked.issues));
    std::ranges::move(policy::ScorecardsWithoutLimit(**loaded), std::back_inserter(checked.issues));
    return checked;
  }
  if (absl::IsNotFound(loaded.status()) && directory == ".") {
    return absl::NotFoundError(engine::MessageOf(loaded.status()) +
                               "; run this in a policy directory, or give --policy-dir DIR");
  }
  if (!absl::IsInvalidArgument(loaded.status())) {
    return loaded.status();
  }
  CheckedPolicy checked;
  std::istringstream lines(engine::MessageOf(loaded.status()));
  for (std::string line; std::getline(lines, line);) {
    checked.issues.push_back(IssueOfLine(line));
  }
  return checked;
}

absl::StatusOr<std::shared_ptr<const policy::Policy>> LoadAccepted(const std::string& directory) {
  ASSIGN_OR_RETURN(const CheckedPolicy checked, CheckDirectory(directory));
  if (checked.accepted) {
    return checked.accepted;
  }
  std::ostringstream issues;
  PrintIssues(checked, issues);
  return absl::FailedPreconditionError(
      absl::StrFormat("a server would refuse this policy\n%s", engine::Trim(issues.str(), "\n")));
}

policy::Names TrimmedEntries(const policy::Names& entries) {
  policy::Names trimmed;
  for (const std::string& entry : entries) {
    trimmed.emplace_back(engine::Trim(entry));
  }
  std::erase(trimmed, "");
  return trimmed;
}

JsonValue WrittenJson(const std::function<void(JsonWriter&)>& write) {
  std::string text;
  JsonWriter json(text);
  write(json);
  return *ParseJson(text, JsonNumbers::kNearest, /*allow_nul=*/true).value;
}

absl::Status AsPolicyError(const absl::Status& status) {
  return absl::IsInvalidArgument(status) ? absl::FailedPreconditionError(status.message()) : status;
}

void AddPolicyCommands(Command& halo) {
  Command& policy = halo.AddCommand("policy", "check or compile a policy directory",
                                    "halo policy check ./policy");
  Command& check = policy.AddCommand("check", "list errors and warnings with file and line",
                                     "halo policy check ./policy");
  PolicyCheckFlags& check_flags = check.Bind(PolicyCheck);
  check.Add("DIR,--policy-dir", &check_flags.directory, "the policy directory (.)");
  check.Add("--user", &check_flags.users,
            "warn where this login is listed in another case; repeatable", {.one_at_a_time = true});
  Command& compile = policy.AddCommand("compile", "print the policy as one JSON snapshot",
                                       "halo policy compile ./policy > snapshot.json");
  compile.Add("DIR,--policy-dir", &compile.Bind(PolicyCompile).directory,
              "the policy directory (.)");
  AddPolicyReference(policy);
  Command& whoami = halo.AddCommand("whoami", "show your grants, or a user's ring and variants",
                                    "halo whoami --policy-dir ./policy --user alice@example.com");
  WhoamiFlags& who = BindEither(whoami, Whoami);
  AddUserFlags(whoami, who);
  whoami.Find("--user").rules = {.is_given = &who.has_user};
}

}  // namespace api::cli
