#include "api/cli/control/users_erase.h"

#include "api/cli/core/report.h"
#include "api/cli/core/terminal.h"
#include "api/common/json_path.h"
#include "engine/base/status_macros.h"

namespace api::cli {
namespace {

struct UserErasureFlags {
  ServerFlags server;
  std::string id;
  std::vector<std::string> aliases;
  std::string reason;
  bool is_dry_run = false;
  std::optional<std::string> confirmed;
};

void PrintWaitingErasure(const JsonValue& result, std::ostream& out) {
  const std::string id = Cell(result, "id");
  out << "erasure " << id << " waits for a second admin until "
      << Printable(TextAt(result, "expiresAt").substr(0, 19))
      << "Z\nthat admin runs the same command with --confirm " << id << "\n";
}

void PrintErasureReport(const JsonValue& result, std::ostream& out) {
  TableRows erased = {{"ERASED", "COUNT"}};
  for (const auto& place : MapAt(result, "erased")) {
    if (NumberAt(place.value(), "") > 0) {
      erased.push_back({std::string(place.key()), Cell(place.value(), "")});
    }
  }
  TableRows retained = {{"RETAINED", "COUNT", "WHY"}};
  for (const auto& place : MapAt(result, "retained")) {
    retained.push_back(
        {std::string(place.key()), Cell(place.value(), "count"), Cell(place.value(), "why")});
  }
  const bool is_finished = TextAt(result, "unfinished").empty();
  if (is_finished && erased.size() == 1) {
    out << "Halo has nothing to erase under these ids; check their spelling\n\n";
  }
  for (const TableRows* table : {&erased, &retained}) {
    if (table->size() > 1) {
      PrintTable(*table, out);
      out << "\n";
    }
  }
  for (const std::string& warning : NamesAt(result, "warnings")) {
    out << "warning: " << Printable(warning) << "\n";
  }
  if (FlagAt(result, "dryRun")) {
    out << "this was a dry run; nothing was erased\n";
  } else if (is_finished) {
    out << "erasure " << Cell(result, "id") << " is finished\n";
  }
}

absl::Status UsersErase(const UserErasureFlags& flags, Format format, std::ostream& out) {
  std::string path = "users/erase";
  if (flags.confirmed) {
    ASSIGN_OR_RETURN(const std::string id, PathSegment(*flags.confirmed));
    path += "/" + id + "/confirm";
  }
  const JsonObject body{{"user", flags.id},
                        {"aliases", JsonArray(flags.aliases.begin(), flags.aliases.end())},
                        {"reason", flags.reason},
                        {"dryRun", flags.is_dry_run}};
  // The server reads its whole journal, which takes as long as a pull request may.
  const auto answer =
      HavingMember(flags.is_dry_run ? "erased" : "id", CallPolicyWriter(flags.server, path, body));
  const bool only_asks = !flags.is_dry_run && !flags.confirmed;
  RETURN_IF_ERROR(
      PrintResult(answer, format, out, only_asks ? PrintWaitingErasure : PrintErasureReport));
  const std::string why = TextAt(*answer, "unfinished");
  return why.empty() ? absl::OkStatus()
                     : absl::FailedPreconditionError(
                           "the erasure has begun and goes on by itself, but is unfinished: " +
                           Printable(why));
}

}  // namespace

void AddUserErasure(Command& users) {
  Command& erase =
      users.AddCommand("erase", "erase a person's data; a second admin confirms",
                       "halo users erase alice@example.com --reason 'ticket 4711' --dry-run");
  auto& flags = BindRemote(erase, UsersErase);
  erase.Add("ID", &flags.id, "the user", {.required = true});
  erase.Add("--reason", &flags.reason, "why, without the person's name; the audit keeps it",
            {.required = true});
  erase.Add("--alias", &flags.aliases, "a former address, or a user name or hostname in reports",
            {.one_at_a_time = true});
  erase.Add("--dry-run", &flags.is_dry_run, "show what would go and what would stay");
  erase.Add("--confirm", &flags.confirmed,
            "run the erasure of this id, which another admin asked for",
            {.excludes = {"--dry-run"}});
}

}  // namespace api::cli
