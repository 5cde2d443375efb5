// `halo scim`.

#include "api/cli/core/nouns.h"
#include "api/cli/core/report.h"
#include "api/identity/secrets.h"
#include "api/policy/document.h"
#include "engine/base/status_macros.h"

namespace api::cli {
namespace {

struct ScimFlags {
  ServerFlags server;
  std::string search;
  std::string group;
  std::string active;  // It is `true`, `false` or empty.
};

// Returns an object whose list `member` has the items of all pages.
absl::StatusOr<JsonValue> FetchAllPages(const ScimFlags& flags, const std::string& path,
                                        const char* member) {
  JsonArray items;
  std::string cursor;
  policy::NameSet cursors;
  while (cursors.insert(cursor).second) {
    const std::string query =
        "?" +
        EncodeForm(
            {{"limit", "1000"}, {"q", flags.search}, {"active", flags.active}, {"cursor", cursor}});
    ASSIGN_OR_RETURN(const JsonValue page,
                     HavingMember(member, CallServer(flags.server, path + query)));
    for (const JsonValue& item : ListAt(page, member)) {
      items.push_back(item);
    }
    cursor = TextAt(page, "next");
    if (cursor.empty()) {
      return JsonValue(JsonObject{{member, std::move(items)}});
    }
  }
  return absl::DataLossError("the server sent the same page twice");
}

void PrintScimStatus(const JsonValue& result, std::ostream& out) {
  PrintFields(result,
              {{"enabled", "enabled"},
               {"authoritative", "authoritative"},
               {"users", "users"},
               {"active users", "activeUsers"},
               {"groups", "groups"},
               {"memberships", "memberships"},
               {"last change", "lastChange"}},
              out);
}

void PrintScimUsers(const JsonValue& result, std::ostream& out) {
  PrintList(ListAt(result, "users"),
            {{"USER", "userName"},
             {"NAME", "displayName"},
             {"ACTIVE", "active"},
             {"CHANGED", "lastModified"},
             {"GROUPS", "groups"}},
            "no users", out);
}

void PrintScimGroups(const JsonValue& result, std::ostream& out) {
  PrintList(
      ListAt(result, "groups"),
      {{"GROUP", "displayName"}, {"MEMBERS", "members"}, {"CHANGED", "lastModified"}, {"ID", "id"}},
      "no groups", out);
}

void PrintScimToken(const JsonValue& result, std::ostream& out) {
  PrintFields(result, {{"token", "token"}, {"sha256", "sha256"}}, out);
  out << "\nGive the token to your identity provider. Halo keeps no copy of it.\n"
         "Add the hash to the file of --scim-token-sha256-file, and restart the servers.\n";
}

absl::Status ScimShow(const ScimFlags& flags, Format format, std::ostream& out) {
  return PrintResult(HavingMember("authoritative", CallServer(flags.server, "directory")), format,
                     out, PrintScimStatus);
}

absl::Status ScimUsersList(const ScimFlags& flags, Format format, std::ostream& out) {
  std::string path = "directory/users";
  if (!flags.group.empty()) {
    ASSIGN_OR_RETURN(const std::string group, PathSegment(flags.group));
    path = "directory/groups/" + group + "/members";
  }
  return PrintResult(FetchAllPages(flags, path, "users"), format, out, PrintScimUsers);
}

absl::Status ScimGroupsList(const ScimFlags& flags, Format format, std::ostream& out) {
  return PrintResult(FetchAllPages(flags, "directory/groups", "groups"), format, out,
                     PrintScimGroups);
}

absl::Status ScimTokenCreate(const ScimFlags& /*flags*/, Format format, std::ostream& out) {
  const std::string token = RandomToken();
  return PrintResult(JsonObject{{"token", token}, {"sha256", TokenHash(token)}}, format, out,
                     PrintScimToken);
}

}  // namespace

void AddScimCommands(Command& halo) {
  Command& scim = halo.AddCommand("scim", "show provisioned users and groups, or make a token",
                                  "halo scim status");
  auto& flags = scim.Bind(ScimShow);
  Command& status =
      scim.AddCommand("status", "show the directory's mode and counts", "halo scim status");
  status.Bind(ScimShow, flags);
  Command& users = scim.AddCommand("users", "list the provisioned users",
                                   "halo scim users --group platform --active true");
  users.Bind(ScimUsersList, flags);
  users.Add("--group", &flags.group, "only the members of this group, by name or id");
  users.Add("--active", &flags.active, "only active or deactivated users",
            {.choices = {"true", "false"}});
  Command& groups = scim.AddCommand("groups", "list the provisioned groups", "halo scim groups");
  groups.Bind(ScimGroupsList, flags);
  for (Command* command : {&users, &groups}) {
    command->Add("--search", &flags.search, "only entries with all of these words");
  }
  for (Command* command : {&scim, &status, &users, &groups}) {
    AddServerFlags(*command, flags.server);
  }
  scim.AddCommand("token", "make a token for the identity provider, and its hash",
                  "halo scim token")
      .Bind(ScimTokenCreate, flags);
}

}  // namespace api::cli
