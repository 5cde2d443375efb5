// halo: the operator's command line. Only this file includes CLI11. To add a command, write its
// flags and its function in api/cli, and bind them here as AddWhoami does.

#include <any>
#include <cstdio>
#include <exception>
#include <functional>
#include <iostream>
#include <list>
#include <string>

#include <CLI/CLI.hpp>

#include "api/cli/commands.h"
#include "api/cli/control_commands.h"
#include "api/cli/print.h"
#include "engine/base/logging.h"

namespace {

using api::cli::Format;
using Action = std::function<absl::Status(Format)>;

void AddStorageFlags(CLI::App& command, api::cli::StorageFlags& flags) {
  command.add_option("--data-dir", flags.data_dir, "data directory of the file backend");
  command.add_option("--database-url-file", flags.database_url_file,
                     "file that holds a Postgres connection URL");
  command.add_flag("--database-insecure-tls", flags.insecure_tls,
                   "allow a database on another machine without sslmode=verify-full");
}

void AddMaskFlags(CLI::App& command, api::cli::MaskFlags& flags) {
  command.add_flag("--show-secrets", flags.show_secrets, "do not mask specs, labels and reports");
  command
      .add_option("--log-masking-sensitive-fields", flags.fields,
                  "mask members whose name contains one of these words")
      ->envname("HYPERFLEET_LOGGING_MASKING_FIELDS")
      ->capture_default_str();
}

void AddServerFlags(CLI::App& command, api::cli::ServerFlags& flags) {
  command.add_option("--server", flags.url,
                     "the server's URL (HALO_SERVER); set HALO_TOKEN or HALO_SESSION to log in");
  command.add_option("--ca-file", flags.ca_file, "further CA certificates to trust, in PEM");
}

CLI::App& AddCommand(CLI::App& parent, const std::string& name, const std::string& what,
                     const std::string& example) {
  return *parent.add_subcommand(name, what)->footer("example: " + example);
}

// Holds the flags of all commands, and what the chosen one does.
struct CommandLine {
  template <class Flags>
  using Function = absl::Status (*)(const Flags&, Format, std::ostream&);

  // Makes `command` run `function`, and returns the flags for its options to fill.
  template <class Flags>
  Flags& Bind(CLI::App& command, Function<Flags> function) {
    return Bind(command, function, std::any_cast<Flags&>(all_flags.emplace_back(Flags())));
  }

  // Does the same with the flags of a parent command.
  template <class Flags>
  Flags& Bind(CLI::App& command, Function<Flags> function, Flags& flags) {
    // Parents are parsed first, so a subcommand replaces their action.
    command.preparse_callback([this, function, &flags](std::size_t) {
      action = [function, &flags](Format format) { return function(flags, format, std::cout); };
    });
    return flags;
  }

  std::list<std::any> all_flags;
  Action action;
};

void AddAudit(CLI::App& app, CommandLine& line) {
  CLI::App& audit =
      AddCommand(app, "audit", "the audit chain", "halo audit verify --data-dir ./halo-data");
  audit.require_subcommand(1);
  CLI::App& verify = AddCommand(audit, "verify", "read and check the whole chain again",
                                "halo audit verify --data-dir ./halo-data --expect-total 12");
  auto& flags = line.Bind(verify, api::cli::AuditVerify);
  AddStorageFlags(verify, flags.store);
  verify.add_option("--expect-head", flags.expect_head,
                    "fail unless the chain ends with this hash");
  verify.add_option("--expect-total", flags.expect_total,
                    "fail unless the chain has this many entries");
}

absl::Status PrintRecords(const api::cli::CatFlags& flags, Format /*format*/, std::ostream& out) {
  return api::cli::JournalCat(flags, out);
}

void AddRecordFlags(CLI::App& command, CommandLine& line, bool is_tail) {
  auto& flags = line.Bind(command, PrintRecords);
  flags.tail = flags.follow = is_tail;
  AddStorageFlags(command, flags.store);
  AddMaskFlags(command, flags.mask);
  command.add_option("--stream", flags.stream, "this stream only");
  command.add_option("--from", flags.from, "first position");
  command.add_option("--to", flags.to, "last position");
  command.add_flag("--follow", flags.follow, "wait for new records, up to --to if given");
}

void AddJournalCat(CLI::App& journal, CommandLine& line) {
  AddRecordFlags(AddCommand(journal, "cat", "print records as JSON lines, secrets masked",
                            "halo journal cat --data-dir ./halo-data --stream resources --follow"),
                 line, /*is_tail=*/false);
  AddRecordFlags(AddCommand(journal, "tail",
                            "print records as they are written, like cat --follow "
                            "from the end",
                            "halo journal tail --data-dir ./halo-data --stream resources"),
                 line, /*is_tail=*/true);
}

void AddJournalDiff(CLI::App& journal, CommandLine& line) {
  CLI::App& diff =
      AddCommand(journal, "diff", "show the first difference between two journals, by stream",
                 "halo journal diff --data-dir ./halo-data --compare ./backup");
  auto& flags = line.Bind(diff, api::cli::JournalDiff);
  AddStorageFlags(diff, flags.store);
  diff.add_option("--compare", flags.compare, "the other data directory or URL file")->required();
}

void AddJournalExport(CLI::App& journal, CommandLine& line) {
  CLI::App& exported = AddCommand(
      journal, "export", "write a stream's records to a file, nothing masked",
      "halo journal export --data-dir ./halo-data --stream resources --file resources.jsonl");
  auto& flags = line.Bind(exported, api::cli::JournalExport);
  AddStorageFlags(exported, flags.store);
  exported.add_option("--stream", flags.stream, "the stream")->required();
  exported.add_option("--file", flags.file, "the file to create")->required();
  exported.add_option("--from", flags.from, "first position");
  exported.add_option("--to", flags.to, "last position");
}

void AddJournalTrim(CLI::App& journal, CommandLine& line) {
  CLI::App& trim = AddCommand(
      journal, "trim", "export a stream's old records, then compact it",
      "halo journal trim --data-dir ./halo-data --stream resources --older-than 30d --file "
      "old.jsonl");
  auto& flags = line.Bind(trim, api::cli::JournalTrim);
  AddStorageFlags(trim, flags.store);
  trim.add_option("--stream", flags.stream, "the stream to trim; the audit cannot be trimmed")
      ->required();
  trim.add_option("--older-than", flags.older_than, "records at least this old: 30d, 12h")
      ->required();
  trim.add_option("--file", flags.file, "the export file to create")->required();
}

void AddJournal(CLI::App& app, CommandLine& line) {
  CLI::App& journal = AddCommand(app, "journal", "streams and their records",
                                 "halo journal streams --data-dir ./halo-data");
  journal.require_subcommand(1);
  CLI::App& streams = AddCommand(journal, "streams", "heads, floors and digests",
                                 "halo journal streams --database-url-file url.txt");
  AddStorageFlags(streams, line.Bind(streams, api::cli::JournalStreams).store);
  AddJournalCat(journal, line);
  AddJournalExport(journal, line);
  AddJournalTrim(journal, line);
  AddJournalDiff(journal, line);
  CLI::App& verify = AddCommand(journal, "verify", "check checksums and digests, and look for gaps",
                                "halo journal verify --data-dir ./halo-data");
  AddStorageFlags(verify, line.Bind(verify, api::cli::JournalVerify).store);
}

void AddReplay(CLI::App& app, CommandLine& line) {
  CLI::App& replay = AddCommand(app, "replay", "replay the journal and print state digests",
                                "halo replay --data-dir ./halo-data --stream resources --print");
  auto& flags = line.Bind(replay, api::cli::Replay);
  AddStorageFlags(replay, flags.store);
  AddMaskFlags(replay, flags.mask);
  replay.add_option("--until", flags.until, "stop after this transaction or time");
  replay.add_option("--stream", flags.stream, "this stream's projection only");
  replay.add_flag("--print", flags.print, "print the state as JSON too");
  replay.add_option("--compare", flags.compare,
                    "a data directory, URL file or snapshot that must have the same state");
}

void AddPolicy(CLI::App& app, CommandLine& line) {
  CLI::App& policy = AddCommand(app, "policy", "a policy directory", "halo policy check ./policy");
  policy.require_subcommand(1);
  CLI::App& check = AddCommand(policy, "check", "list errors and warnings with file and line",
                               "halo policy check ./policy");
  check.add_option("DIR,--policy-dir", line.Bind(check, api::cli::PolicyCheck).directory,
                   "the policy directory (.)");
  CLI::App& compile = AddCommand(policy, "compile", "print the policy as one JSON snapshot",
                                 "halo policy compile ./policy > snapshot.json");
  compile.add_option("DIR,--policy-dir", line.Bind(compile, api::cli::PolicyCompile).directory,
                     "the policy directory (.)");
}

void AddWhoami(CLI::App& app, CommandLine& line) {
  CLI::App& whoami = AddCommand(app, "whoami", "show a user's ring and variants",
                                "halo whoami --policy-dir ./policy --user alice@example.com");
  auto& flags = line.Bind(whoami, api::cli::Whoami);
  whoami.add_option("--policy-dir", flags.directory, "the policy directory (.)");
  whoami.add_option("--user", flags.user, "the user's id")->required();
  whoami.add_option("--groups", flags.groups, "the user's groups: a,b")->delimiter(',');
}

api::cli::KillFlags& AddKillFlags(CLI::App& command, CommandLine& line) {
  auto& flags = line.Bind(command, api::cli::Kill);
  command.add_option("NAME", flags.name, "an experiment, toggle or rollout")->required();
  command.add_option("--reason", flags.reason, "the reason for the audit; a kill needs one");
  command.add_option("--kind", flags.kind, "what NAME is; by default halo asks the server")
      ->check(CLI::IsMember({"experiment", "toggle", "rollout"}));
  AddServerFlags(command, flags.server);
  return flags;
}

void AddKills(CLI::App& app, CommandLine& line) {
  CLI::App& kill = AddCommand(app, "kill", "kill an experiment or a toggle",
                              "halo kill new-checkout --reason 'too many errors'");
  kill.add_flag("--unkill", AddKillFlags(kill, line).unkill, "lift the kill instead");
  CLI::App& unkill = AddCommand(app, "unkill", "lift a kill", "halo unkill new-checkout");
  AddKillFlags(unkill, line).unkill = true;
  CLI::App& kills = AddCommand(app, "kills", "list what is killed",
                               "halo kills --server https://halo.example.com");
  AddServerFlags(kills, line.Bind(kills, api::cli::Kills));
}

void AddDevices(CLI::App& app, CommandLine& line) {
  CLI::App& devices = AddCommand(app, "devices", "list, show or revoke enrolled devices",
                                 "halo devices --server https://halo.example.com");
  auto& flags = line.Bind(devices, api::cli::DevicesList);
  CLI::App& list = AddCommand(devices, "list", "list all devices", "halo devices list");
  CLI::App& show =
      AddCommand(devices, "show", "show a device and its last report", "halo devices show ID");
  show.add_option("ID", line.Bind(show, api::cli::DevicesShow, flags).id, "the device")->required();
  CLI::App& revoke =
      AddCommand(devices, "revoke", "revoke a device's credential", "halo devices revoke ID");
  line.Bind(revoke, api::cli::DevicesRevoke, flags);
  revoke.add_option("ID", flags.id, "the device")->required();
  for (CLI::App* command : {&devices, &list, &show, &revoke}) {
    AddServerFlags(*command, flags.server);
  }
}

int Run(int argc, char** argv) {
  CommandLine line;
  CLI::App app("halo: inspect a store, check a policy, operate a server", "halo");
  app.set_version_flag("--version", std::string("halo ") + HALO_VERSION);
  app.require_subcommand(1);
  app.footer("example: halo journal verify --data-dir ./halo-data");
  app.fallthrough();
  std::string output = "text";
  app.add_option("--output", output, "text (default) or json")
      ->check(CLI::IsMember({"text", "json"}));
  AddAudit(app, line);
  AddJournal(app, line);
  AddReplay(app, line);
  AddPolicy(app, line);
  AddWhoami(app, line);
  AddKills(app, line);
  AddDevices(app, line);
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    // Help and version are no errors; everything else is wrong use.
    if (error.get_exit_code() == 0) {
      return app.exit(error);
    }
    std::cerr << "error: " << error.what() << "\n";
    return 2;
  }
  // An operator reads what was asked for, and what went wrong.
  engine::SetLogLevel(engine::Severity::kWarning);
  const absl::Status status = line.action(output == "json" ? Format::kJson : Format::kText);
  std::cout.flush();
  if (status.ok()) {
    return 0;
  }
  std::cerr << "error: " << engine::MessageOf(status) << "\n";
  return absl::IsInvalidArgument(status) ? 2 : 1;
}

}  // namespace

int main(int argc, char** argv) {
  try {
    return Run(argc, argv);
  } catch (const std::exception& error) {
    std::cerr << "error: " << error.what() << "\n";
    return 1;
  }
}
