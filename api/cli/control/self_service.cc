// `halo me`, `catalog`, `launch` and `console`.

#include <iostream>

#include "api/cli/core/grants.h"
#include "api/cli/core/nouns.h"
#include "api/cli/core/report.h"
#include "api/cli/core/terminal.h"
#include "api/common/json_path.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"

namespace api::cli {
namespace {

struct LaunchFlags {
  ServerFlags server;
  std::string name;
};

void PrintMe(const JsonValue& me, std::ostream& out) {
  PrintFields(me,
              {{"user", "id"},
               {"groups", "groups"},
               {"roles", "roles"},
               {"permissions", "permissions"},
               {"ring", "ring"},
               {"release", "release"},
               {"profile", "profile.name"},
               {"tools", "profile.harnesses"},
               {"models", "profile.models"},
               {"MCP servers", "profile.mcpServers"},
               {"launchers", "launchers"},
               {"may request", "requestable"},
               {"support", "supportURL"}},
              out);
  PrintList(ListAt(me, "variants"),
            {{"EXPERIMENT", "experiment"}, {"STATUS", "status"}, {"VARIANT", "variant"}},
            "no experiments", out << "\n");
}

void PrintOwnGrants(const JsonValue& me, std::ostream& out) {
  TableRows rows;
  rows.push_back({"user", Cell(me, "id")});
  if (!ListAt(me, "groups").empty()) {
    rows.push_back({"groups", Cell(me, "groups")});
  }
  for (const Grant& grant : GrantsOfCaller(me)) {
    rows.push_back({"grant", Printable(grant.ToString())});
  }
  if (ListAt(me, "grants").empty()) {
    rows.push_back({"grant", std::string("none")});
  }
  PrintTable(std::move(rows), out);
}

void PrintCatalog(const JsonValue& catalog, std::ostream& out) {
  PrintList(ListAt(catalog, "items"), {{"KIND", "kind"}, {"ITEM", "item"}, {"DESCRIPTION", "desc"}},
            "there is nothing to request", out);
}

// A file or URL is printed alone, so that it can be redirected.
void PrintLaunch(const JsonValue& launch, std::ostream& out) {
  if (const std::string snippet = TextAt(launch, "snippet"); !snippet.empty()) {
    std::cerr << "save this as " << Cell(launch, "filename") << "\n";
    out << PrintableLines(engine::Trim(snippet, "\n")) << "\n";
  } else if (const std::string url = Cell(launch, "url"); !url.empty()) {
    out << url << "\n";
  } else {
    out << "Run one of these on the laptop. It works once, until " << Cell(launch, "expiresAt")
        << ".\n\nmacOS and Linux:\n  " << Cell(launch, "bash") << "\n\nWindows PowerShell:\n  "
        << Cell(launch, "powershell") << "\n";
  }
}

void PrintConsoleLink(const JsonValue& result, std::ostream& out) {
  std::cerr << "this link works once, within an hour, on the server's own machine\n";
  out << Cell(result, "url") << "\n";
}

absl::Status MeShow(const ServerFlags& flags, Format format, std::ostream& out) {
  return PrintResult(HavingMember("id", CallServer(flags, "me")), format, out, PrintMe);
}

absl::Status MeDevices(const ServerFlags& flags, Format format, std::ostream& out) {
  return PrintResult(HavingMember("devices", CallServer(flags, "me/devices?posture=true")), format,
                     out, PrintUser);
}

absl::Status CatalogList(const ServerFlags& flags, Format format, std::ostream& out) {
  return PrintResult(HavingMember("items", CallServer(flags, "catalog")), format, out,
                     PrintCatalog);
}

absl::Status LauncherRun(const LaunchFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const std::string name, PathSegment(flags.name));
  return PrintResult(CallServer(flags.server, "launch/" + name, "{}"), format, out, PrintLaunch);
}

absl::Status ConsoleLink(const ServerFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const std::string base, BaseUrl(flags));
  ASSIGN_OR_RETURN(const JsonValue link,
                   HavingMember("path", CallServer(flags, "login-links", "{}")));
  return PrintResult(JsonObject{{"url", base + TextAt(link, "path")}}, format, out,
                     PrintConsoleLink);
}

}  // namespace

absl::Status ShowOwnGrants(const ServerFlags& server, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const JsonValue me, HavingMember("id", CallServer(server, "me")));
  return PrintResult(JsonObject{{"id", TextAt(me, "id")},
                                {"groups", ListAt(me, "groups")},
                                {"grants", ListAt(me, "grants")}},
                     format, out, PrintOwnGrants);
}

void AddSelfServiceCommands(Command& halo) {
  const auto add = [&halo](const std::string& name, const char* what,
                           CommandFunction<ServerFlags> function) {
    Command& command =
        halo.AddCommand(name, what, "halo " + name + " --server http://127.0.0.1:8080");
    AddServerFlags(command, command.Bind(function));
  };
  Command& me = halo.AddCommand("me", "show your roles, ring, tools and variants", "halo me");
  ServerFlags& server = me.Bind(MeShow);
  AddServerFlags(me, server);
  Command& devices =
      me.AddCommand("devices", "list your devices and why one is not compliant", "halo me devices");
  AddServerFlags(devices, devices.Bind(MeDevices, server));
  add("catalog", "list what you can request", CatalogList);
  Command& launch =
      halo.AddCommand("launch", "set up a laptop or another environment", "halo launch laptop");
  launch.Add("LAUNCHER", &BindRemote(launch, LauncherRun).name,
             "laptop, devcontainer, codespaces or coder", {.required = true});
  add("console", "print a one-time link that logs an operator in", ConsoleLink);
}

}  // namespace api::cli
