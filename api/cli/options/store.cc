// The options of the commands that inspect a store.

#include "api/cli/doctor/doctor.h"
#include "api/cli/options/command_line.h"

namespace api::cli {
namespace {

void AddStorageFlags(CLI::App& command, StorageFlags& flags) {
  command.add_option("--data-dir", flags.data_dir, "data directory of the file backend");
  command.add_option("--database-url-file", flags.database_url_file,
                     "file that holds a Postgres connection URL");
  command.add_flag("--database-insecure-tls", flags.insecure_tls,
                   "allow a database on another machine without sslmode=verify-full");
}

void AddMaskFlags(CLI::App& command, MaskFlags& flags) {
  command.add_flag("--show-secrets", flags.show_secrets, "do not mask specs, labels and reports");
  command
      .add_option("--log-masking-sensitive-fields", flags.fields,
                  "mask members whose name contains one of these words")
      ->envname("HYPERFLEET_LOGGING_MASKING_FIELDS")
      ->capture_default_str();
}

CLI::Option* AddCopyFlag(CLI::App& command, std::vector<std::string>& files) {
  return command
      .add_option("--file", files, "read an exported copy instead; repeat for its parts, in order")
      ->excludes("--data-dir", "--database-url-file");
}

CLI::Option* AddPublicKeyFlag(CLI::App& command, std::vector<std::string>& files) {
  return command
      .add_option("--public-key-file", files, "a key that signs heads (PEM); repeat for old keys")
      ->allow_extra_args(false);
}

void AddAuditProofs(CLI::App& audit, CommandLine& line) {
  CLI::App& prove = AddCommand(audit, "prove", "print a proof that a signed head covers an entry",
                               "halo audit prove 42 --data-dir ./halo-data > proof.jsonl");
  auto& prove_flags = line.Bind(prove, AuditProve);
  prove.add_option("SEQ", prove_flags.seq, "the entry's number")->required();
  AddStorageFlags(prove, prove_flags.store);
  AddCopyFlag(prove, prove_flags.files)->allow_extra_args(false);
  CLI::App& check = AddCommand(audit, "check", "check a proof without the store",
                               "halo audit check proof.jsonl --public-key-file audit.pub");
  auto& check_flags = line.Bind(check, AuditCheck);
  check.add_option("PROOF", check_flags.proof, "the output of halo audit prove")->required();
  AddPublicKeyFlag(check, check_flags.public_key_files)->required();
}

void AddAudit(CLI::App& app, CommandLine& line) {
  CLI::App& audit =
      AddCommand(app, "audit", "the audit chain", "halo audit verify --data-dir ./halo-data");
  audit.require_subcommand(1);
  CLI::App& verify = AddCommand(audit, "verify", "read and check the whole chain again",
                                "halo audit verify --data-dir ./halo-data --expect-total 12");
  auto& flags = line.Bind(verify, AuditVerify);
  AddStorageFlags(verify, flags.store);
  verify.add_option("--expect-head", flags.expect_head,
                    "fail unless the chain ends with this hash");
  verify.add_option("--expect-total", flags.expect_total,
                    "fail unless the chain has this many entries");
  CLI::Option* const copy = AddCopyFlag(verify, flags.files);
  verify.add_flag("--partial", flags.partial, "accept a copy that lacks the oldest entries")
      ->needs(copy);
  CLI::Option* const key = AddPublicKeyFlag(verify, flags.public_key_files);
  verify
      .add_option("--heads-from", flags.heads_from,
                  "find a cut-off tail with the signed heads of this other copy")
      ->needs(key);
  AddAuditProofs(audit, line);
}

absl::Status PrintRecords(const CatFlags& flags, Format /*format*/, std::ostream& out) {
  return JournalCat(flags, out);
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
  auto& flags = line.Bind(diff, JournalDiff);
  AddStorageFlags(diff, flags.store);
  diff.add_option("--compare", flags.compare, "the other data directory or URL file")->required();
}

void AddJournalExport(CLI::App& journal, CommandLine& line) {
  CLI::App& exported = AddCommand(
      journal, "export", "write a stream's records to a file, nothing masked",
      "halo journal export --data-dir ./halo-data --stream resources --file resources.jsonl");
  auto& flags = line.Bind(exported, JournalExport);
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
  auto& flags = line.Bind(trim, JournalTrim);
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
  AddStorageFlags(streams, line.Bind(streams, JournalStreams).store);
  AddJournalCat(journal, line);
  AddJournalExport(journal, line);
  AddJournalTrim(journal, line);
  AddJournalDiff(journal, line);
  CLI::App& verify = AddCommand(journal, "verify", "check checksums and digests, and look for gaps",
                                "halo journal verify --data-dir ./halo-data");
  AddStorageFlags(verify, line.Bind(verify, JournalVerify).store);
}

void AddReplay(CLI::App& app, CommandLine& line) {
  CLI::App& replay = AddCommand(app, "replay", "replay the journal and print state digests",
                                "halo replay --data-dir ./halo-data --stream resources --print");
  auto& flags = line.Bind(replay, Replay);
  AddStorageFlags(replay, flags.store);
  AddMaskFlags(replay, flags.mask);
  replay.add_option("--until", flags.until, "stop after this transaction or time");
  replay.add_option("--stream", flags.stream, "this stream's projection only");
  replay.add_flag("--print", flags.print, "print the state as JSON too");
  replay.add_option("--compare", flags.compare,
                    "a data directory, URL file or snapshot that must have the same state");
}

void AddBackup(CLI::App& app, CommandLine& line) {
  CLI::App& backup =
      AddCommand(app, "backup", "copy a data directory's store, also while it serves",
                 "halo backup --data-dir ./halo-data monday.db");
  auto& flags = line.Bind(backup, Backup);
  backup.add_option("FILE", flags.file, "the file to create")->required();
  backup.add_option("--data-dir", flags.store.data_dir, "the data directory")
      ->capture_default_str();
  // It is hidden, and only leads to advice.
  backup.add_option("--database-url-file", flags.store.database_url_file)->group("");
}

// It reads the server's own variables, so that it needs no flags beside one.
void AddDoctor(CLI::App& app, CommandLine& line) {
  CLI::App& doctor =
      AddCommand(app, "doctor", "check an installation and say what to do, worst first",
                 "halo doctor --server https://halo.example.com --database-url-file url.txt");
  auto& flags = line.Bind(doctor, Doctor);
  doctor.add_option("--server", flags.servers, "a running server; repeat it for each replica")
      ->envname("HALO_SERVER")
      ->allow_extra_args(false);
  doctor.add_option("--ca-file", flags.ca_file, "further CA certificates to trust, in PEM");
  AddStorageFlags(doctor, flags.store);
  doctor.get_option("--data-dir")->envname("HALO_DATA_DIR");
  doctor.get_option("--database-url-file")->envname("HALO_DATABASE_URL_FILE");
  doctor.get_option("--database-insecure-tls")->envname("HALO_DATABASE_INSECURE_TLS");
  doctor.add_option("--policy-dir", flags.policy_dir, "the policy directory")
      ->envname("HALO_POLICY_DIR");
  doctor.add_option("--audit-config", flags.audit_config, "the file with the audit's sinks")
      ->envname("HALO_AUDIT_CONFIG");
  doctor.add_option("--cert-file", flags.cert_files, "a certificate in PEM; repeat it for more")
      ->envname("HALO_SERVER_HTTPS_CERT_FILE")
      ->allow_extra_args(false);
}

}  // namespace

void AddStoreCommands(CLI::App& app, CommandLine& line) {
  AddAudit(app, line);
  AddBackup(app, line);
  AddDoctor(app, line);
  AddJournal(app, line);
  AddReplay(app, line);
}

}  // namespace api::cli
