// `halo upgrade`.

#include <iostream>

#include <absl/strings/str_format.h>
#include <unistd.h>

#include "api/cli/nouns.h"
#include "api/cli/report.h"
#include "api/cli/terminal.h"
#include "api/common/json_path.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"

namespace api::cli {
namespace {

struct UpgradeFlags {
  ServerFlags server;
  bool is_confirmed = false;
  std::string reason;
};

absl::StatusOr<JsonValue> CallUpgradeRoute(const ServerFlags& server, const std::string& path,
                                           const std::optional<std::string>& body = {}) {
  auto answer = HavingMember("finished", CallServer(server, path, body));
  if (IsRefusalWith(answer.status(), 404)) {
    return absl::FailedPreconditionError(
        "the server does not know this command (404); check its URL, or ask an upgraded replica");
  }
  return answer;
}

void PrintUpgradeStatus(const JsonValue& status, std::ostream& out) {
  out << "the upgrade to " << Cell(status, "version")
      << (FlagAt(status, "finished") ? " is finished\n\n" : " is not finished\n\n");
  TableRows rows = {{"REPLICA", "HOST", "VERSION", "LEVEL", "LAST HEARD"}};
  for (const JsonValue& replica : ListAt(status, "replicas")) {
    // The end of a name is random, and the console shows the same part.
    const std::string name = Cell(replica, "name");
    rows.push_back(
        {name.substr(name.size() - std::min<std::size_t>(name.size(), 6)), Cell(replica, "host"),
         Cell(replica, "version"), Cell(replica, "featureLevel"),
         absl::StrFormat("%d s ago%s", static_cast<int>(NumberAt(replica, "silentMs") / 1000),
                         FlagAt(replica, "live") ? "" : ", stopped or cut off")});
  }
  PrintTable(std::move(rows), out);
  const JsonArray& waits = ListAt(status, "waitsFor");
  if (!FlagAt(status, "finished")) {
    out << (waits.empty() ? "\nrun `halo upgrade finish` once you will not go back\n"
                          : "\nit cannot be finished yet:\n");
  }
  for (const JsonValue& wait : waits) {
    out << "  " << Cell(wait, "message") << "\n";
  }
}

absl::Status UpgradeStatus(const UpgradeFlags& flags, Format format, std::ostream& out) {
  return PrintResult(CallUpgradeRoute(flags.server, "upgrade"), format, out, PrintUpgradeStatus);
}

absl::Status AskToFinishUpgrade(const ServerFlags& server) {
  if (isatty(STDIN_FILENO) != 1) {
    return absl::InvalidArgumentError("there is no terminal to ask on; give --yes");
  }
  ASSIGN_OR_RETURN(const JsonValue status, CallUpgradeRoute(server, "upgrade"));
  if (const JsonArray& waits = ListAt(status, "waitsFor"); !waits.empty()) {
    return absl::FailedPreconditionError("the upgrade cannot be finished yet: " +
                                         Cell(waits.front(), "message"));
  }
  ASSIGN_OR_RETURN(const std::string url, BaseUrl(server));
  std::cerr << "Older releases will refuse the store of " << Printable(url)
            << ", and only a backup leads back.\nFinish the upgrade to " << Cell(status, "version")
            << "? [y/N] " << std::flush;
  std::string line;
  std::getline(std::cin, line);
  const std::string answer = engine::LowerCase(engine::Trim(line, " \t\r"));
  return answer == "y" || answer == "yes" ? absl::OkStatus()
                                          : absl::FailedPreconditionError("nothing was changed");
}

void PrintFinishedUpgrade(const JsonValue& result, std::ostream& out) {
  out << "the upgrade to " << Cell(result, "version")
      << (FlagAt(result, "changed") ? " is now" : " was already")
      << " finished; older releases refuse the store\n";
}

absl::Status UpgradeFinish(const UpgradeFlags& flags, Format format, std::ostream& out) {
  if (!GUARD("upgrade.consent", flags.is_confirmed)) {
    RETURN_IF_ERROR(AskToFinishUpgrade(flags.server));
  }
  const std::string body = CanonicalJson(JsonObject{{"reason", flags.reason}});
  return PrintResult(CallUpgradeRoute(flags.server, "upgrade/finish", body), format, out,
                     PrintFinishedUpgrade);
}

}  // namespace

void AddUpgradeCommands(Command& halo) {
  Command& upgrade =
      halo.AddCommand("upgrade", "show or finish an upgrade of the servers", "halo upgrade status");
  BindRemote(
      upgrade.AddCommand("status", "show the replicas' versions, and what the upgrade waits for",
                         "halo upgrade status"),
      UpgradeStatus);
  Command& finish = upgrade.AddCommand("finish", "make the store refuse older releases for good",
                                       "halo upgrade finish --reason 'it has run for a week'");
  auto& flags = BindRemote(finish, UpgradeFinish);
  finish.Add("--reason", &flags.reason, "why; the audit keeps it");
  finish.Add("-y,--yes", &flags.is_confirmed, "do not ask");
}

}  // namespace api::cli
