#include "api/cli/core/command.h"

#include <algorithm>
#include <cstdlib>

#include "engine/base/check.h"
#include "engine/base/text.h"

namespace api::cli {

Command& Command::AddCommand(std::string word, std::string summary, std::string usage) {
  Command& command = commands.emplace_back();
  command.name = std::move(word);
  command.what = std::move(summary);
  command.example = std::move(usage);
  return command;
}

Option& Command::Add(std::string names, Option::Target target, std::string help,
                     OptionRules rules) {
  return options.emplace_back(Option{std::move(names), target, std::move(help), std::move(rules)});
}

Option& Command::Find(std::string_view names) {
  const auto found = std::ranges::find(options, names, &Option::names);
  ENGINE_CHECK(found != options.end());
  return *found;
}

Option& AddServerFlags(Command& command, ServerFlags& flags) {
  Option& url =
      command.Add("--server", &flags.url,
                  "the server's URL; the default is HALO_SERVER, or the server of `halo login`",
                  {.is_given = &flags.has_url});
  command.Add("--ca-file", &flags.ca_file, "further CA certificates to trust, in PEM");
  return url;
}

Option& AddClickHouseFlags(Command& command, evidence::ClickHouseOptions& options) {
  Option& url = command.Add("--clickhouse-url,--clickhouse", &options.url, "the URL of ClickHouse",
                            {.required = true, .variable = "HALO_CLICKHOUSE_URL"});
  command.Add("--clickhouse-database,--database", &options.database, "its database",
              {.variable = "HALO_CLICKHOUSE_DATABASE"});
  command.Add("--clickhouse-user,--user", &options.user, "its user",
              {.variable = "HALO_CLICKHOUSE_USER"});
  command.Add("--clickhouse-password-file", &options.password_file,
              "a file with the password; or set HALO_CLICKHOUSE_PASSWORD",
              {.variable = "HALO_CLICKHOUSE_PASSWORD_FILE"});
  if (const char* password = std::getenv("HALO_CLICKHOUSE_PASSWORD")) {
    options.password = password;
  }
  return url;
}

void AddStorageFlags(Command& command, StorageFlags& flags) {
  command.Add("--data-dir", &flags.data_dir, "data directory of the file backend");
  command.Add("--database-url-file", &flags.database_url_file,
              "file that holds a Postgres connection URL");
  command.Add("--database-insecure-tls", &flags.insecure_tls,
              "allow a database on another machine without sslmode=verify-full");
}

void AddMaskFlags(Command& command, MaskFlags& flags) {
  command.Add("--show-secrets", &flags.show_secrets, "do not mask specs, labels and reports");
  command.Add("--log-masking-sensitive-fields", &flags.fields,
              "mask members whose name contains one of these words",
              {.shows_default = true, .variable = "HYPERFLEET_LOGGING_MASKING_FIELDS"});
}

Option& AddCopyFlag(Command& command, std::vector<std::string>& files) {
  return command.Add("--file", &files,
                     "read an exported copy instead; repeat for its parts, in order",
                     {.excludes = {"--data-dir", "--database-url-file"}});
}

Option& AddPublicKeyFlag(Command& command, std::vector<std::string>& files) {
  return command.Add("--public-key-file", &files,
                     "a key that signs heads (PEM); repeat for old keys", {.one_at_a_time = true});
}

Option& AddSourceFlags(Command& command, SourceFlags& flags) {
  command.Add("--policy-dir", &flags.directory,
              "read this policy directory; the default is . if it has a halos.yaml",
              {.is_given = &flags.has_directory});
  Option& url = AddServerFlags(command, flags.server);
  url.help = "ask this server; outside a policy directory, the default is HALO_SERVER or the login";
  url.rules.excludes = {"--policy-dir"};
  return url;
}

void AddUserFlags(Command& command, UserFlags& flags) {
  command.Add("--user", &flags.user, "the user's id", {.required = true});
  command.Add("--groups", &flags.groups, "the user's groups: a,b; an LDAP name is one group");
}

}  // namespace api::cli
