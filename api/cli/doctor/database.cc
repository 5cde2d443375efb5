// Checks Postgres: its settings, the schema, the role's rights and the replicas on it.

#include <cctype>

#include <absl/strings/str_format.h>

#include "api/cli/core/terminal.h"
#include "api/cli/doctor/checks.h"
#include "api/cli/store/storage.h"
#include "api/common/quoting.h"
#include "api/common/replica_name.h"
#include "api/common/text_file.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/postgres/admin/inspect.h"

namespace api::cli::doctor {
namespace {

using engine::postgres::Concern;
using engine::postgres::Inspection;

absl::StatusOr<Inspection> InspectDatabase(const StorageFlags& store) {
  engine::postgres::Options options;
  options.url = store.database_url;
  if (options.url.empty()) {
    ASSIGN_OR_RETURN(options.url, ReadTextFile(store.database_url_file));
  }
  options.insecure_tls = store.insecure_tls;
  options.application_name = "halo";
  return engine::postgres::Inspect(options);
}

void AddThoseThatApply(std::span<const std::pair<bool, Finding>> rules, Findings& findings) {
  for (const auto& [applies, finding] : rules) {
    if (applies) {
      findings.all.push_back(finding);
    }
  }
}

void JudgeSettings(const Inspection& found, Findings& findings) {
  const char* migrate = findings.Either(
      "Run `halo-server migrate --grant-to ROLE` of the newest release that you use, as the owner.",
      "Use the `halo` of the program's release, and let Store::Open migrate as the tables' owner.");
  const char* no_start = findings.Either("No server starts until you change that.",
                                         "Store::Open fails until you change that.");
  const std::pair<bool, Finding> rules[] = {
      {!found.server_fit.ok(),
       {Grade::kFail, "database", engine::MessageOf(found.server_fit), no_start}},
      {!found.takes_writes,
       {Grade::kFail, "database", "the database takes no writes",
        "Name the primary in the URL, or turn default_transaction_read_only off."}},
      {!found.path_fit.ok(),
       {Grade::kFail, "database", engine::MessageOf(found.path_fit), no_start}},
      {!found.schema_fit.ok() && found.path_fit.ok() && found.missing_rights.empty() &&
           found.row_security.empty(),
       {Grade::kFail, "database", engine::MessageOf(found.schema_fit), migrate}},
      {!found.altered_routines.empty(),
       {Grade::kFail, "database",
        "somebody has altered or dropped the routines " + JoinTexts(found.altered_routines, ", "),
        "Run `halo-server migrate` as the tables' owner, and ignore a linter's advice on them."}},
      {!found.is_durable,
       {Grade::kFail, "database", "fsync or full_page_writes is off, so a crash can destroy data",
        "Turn both on, in postgresql.conf or in your provider's settings."}},
      {found.is_synchronous && found.standbys == 0,
       {Grade::kFail, "database", "commits wait for a synchronous standby, and none is connected",
        "Start the standby, or empty synchronous_standby_names."}},
      {found.transaction_id_age > 1'000'000'000,
       {Grade::kFail, "database", "half of the transaction ids are used up",
        "Run VACUUM FREEZE in each database before Postgres stops all writes."}},
      {!found.is_synchronous && found.standbys > 0,
       {Grade::kWarn, "database",
        findings.Either("the standbys are asynchronous, so a failover can undo a kill",
                        "the standbys are asynchronous, so a failover can lose writes"),
        findings.Either(
            "Set synchronous_standby_names, and start servers with --require-synchronous.",
            "Set synchronous_standby_names, and the option postgres.require_synchronous.")}},
      {!found.vacuums,
       {Grade::kWarn, "database", "autovacuum is off, so heartbeats and leases bloat their tables",
        "Turn autovacuum on."}},
      {5 * found.connections > 4 * found.max_connections,
       {Grade::kWarn, "database",
        absl::StrFormat("%d of %d connections are in use", found.connections,
                        found.max_connections),
        findings.Either(
            "Lower --database-max-conns, raise max_connections, or use a pooler.",
            "Lower the option postgres.max_conns, raise max_connections, or use a pooler.")}},
      {found.oldest_transaction_seconds > 3600,
       {Grade::kWarn, "database", "a transaction has been open for over an hour",
        "Find it in pg_stat_activity and end it, so that vacuum can work."}},
      {found.inactive_slots > 0,
       {Grade::kWarn, "disk", "an inactive replication slot keeps WAL on the database's disk",
        "Start its consumer, or drop it with pg_drop_replication_slot."}}};
  AddThoseThatApply(rules, findings);
}

void JudgeRights(const Inspection& found, Findings& findings) {
  const char* grant = findings.Either(
      "If servers use this role, run `halo-server migrate --grant-to ROLE` as the owner. A role "
      "that only reads needs none of that.",
      "If the program uses this role, grant that as the tables' owner. A role that only reads "
      "needs none of it.");
  const std::pair<bool, Finding> rules[] = {
      {!found.missing_rights.empty(),
       {Grade::kFail, "rights", "the role lacks " + JoinTexts(found.missing_rights, ", "), grant}},
      // A program migrates its own tables by default, so its role owns them.
      {found.can_edit_journal && !findings.is_program,
       {Grade::kWarn, "rights", "the role may update halo_journal, which a server never does",
        "Serve with a role that has only what `halo-server migrate --grant-to ROLE` gives."}}};
  AddThoseThatApply(rules, findings);
}

void JudgeConcerns(const Inspection& found, Findings& findings) {
  const auto add = [&findings](Grade grade, const char* area, const std::vector<Concern>& all) {
    for (const Concern& concern : all) {
      std::string advice = Printable(concern.cure) + ".";
      advice[0] = static_cast<char>(std::toupper(advice[0]));
      findings.all.push_back({grade, area, concern.what, std::move(advice)});
    }
  };
  add(Grade::kFail, "database", found.lost_constraints);
  add(Grade::kFail, "rights", found.row_security);
  add(Grade::kWarn, "rights", found.other_roles);
  add(Grade::kWarn, "database", found.logged_parameters);
}

}  // namespace

StoreAccess CheckDatabase(const StorageFlags& store, Findings& findings) {
  const absl::StatusOr<Inspection> found = InspectDatabase(store);
  if (!found.ok()) {
    findings.Fail("database", engine::MessageOf(found.status()),
                  "Check the URL file, the password, and that Postgres runs.");
    return {};
  }
  findings.is_program = IsProgramStore(store);
  JudgeSettings(*found, findings);
  JudgeRights(*found, findings);
  JudgeConcerns(*found, findings);
  findings.Ok("database", absl::StrFormat("%s is on Postgres %s with %d standbys", found->server,
                                          found->version, found->standbys));
  findings.Ok("disk",
              absl::StrFormat("the database has %d MiB; Postgres does not tell its free space",
                              found->database_bytes >> 20));
  JudgeClock("this machine", std::chrono::duration<double>(found->clock_ahead).count(), findings);
  if (!found->certificate.empty()) {
    JudgeCertificates("the database's certificate", found->certificate, findings);
  }
  if (!found->schema_fit.ok() || !found->missing_rights.empty()) {
    return {};
  }
  findings.Ok("rights", findings.Either("the role has what a server needs",
                                        "the role has what the program needs"));
  if (!findings.is_program) {
    JudgeVersions(CountByVersion(found->replicas), findings);
  }
  return {found->takes_writes && found->server_fit.ok(), !found->replicas.empty()};
}

}  // namespace api::cli::doctor
