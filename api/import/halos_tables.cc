// Reads the database of Halos' own server. Its rows hold the JSON of the lines of Halos' files.

#include <algorithm>

#include <absl/strings/str_format.h>

#include "api/common/quoting.h"
#include "api/import/foreign_tables.h"
#include "api/import/halos_files.h"
#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace api::importing {
namespace {

// Each query gives a name and the JSON in hexadecimal digits, since that may be invalid UTF-8.
constexpr char kHalosAuditSql[] =
    "select seq::text, encode(entry, 'hex') from halo_audit a order by a.seq";
constexpr char kHalosLogSql[] =
    "select id::text, encode(body, 'hex') from halo_journal j where stream = '%s' order by j.id";
constexpr char kHalosDocumentsSql[] = R"sql(select name, encode(body, 'hex') from halo_docs
where kind = '%s' order by name collate "C")sql";
constexpr char kHalosReportsSql[] =
    "select rkey, encode(report, 'hex') from halo_reports order by updated_at, rkey";
// A row of the answer is a `budgets.json` with one budget.
constexpr char kHalosBudgetsSql[] = R"sql(select budget, encode(convert_to(json_build_object(
  'version', 1, 'counters', json_build_object(budget, json_object_agg(rkey, buckets)))::text,
  'UTF8'), 'hex')
from (select budget, rkey,
        json_object_agg(bucket, json_build_object('usd', usd, 'tokens', tokens)) as buckets
      from halo_budget_buckets group by budget, rkey) counters
group by budget order by budget collate "C")sql";
constexpr char kHalosRevocationsSql[] = R"sql(select rkey, encode(convert_to(json_build_object(
  'Kind', kind, 'Key', rkey, 'Epoch', epoch, 'Expires', expires_at,
  'Record', replace(encode(record, 'base64'), chr(10), ''))::text, 'UTF8'), 'hex')
from halo_revocations order by kind, rkey collate "C")sql";
constexpr char kHalosServiceTokensSql[] = R"sql(select id, encode(convert_to(json_build_object(
  'ID', id, 'Hash', encode(hash, 'base64'), 'Expires', expires_at, 'Revoked', revoked,
  'Record', replace(encode(record, 'base64'), chr(10), ''))::text, 'UTF8'), 'hex')
from halo_service_tokens order by id collate "C")sql";

// Names each table of Halos, stream of its journal and kind of its documents, with its rows in SQL.
constexpr char kHalosContentsSql[] = R"sql(select relname::text, oid::regclass::text from pg_class
where relkind in ('r', 'p') and relname like 'halo\_%'
  and relname not in ('halo_journal', 'halo_docs', 'halo_audit', 'halo_audit_head',
                      'halo_schema_migrations')
  and relnamespace = (select relnamespace from pg_class where oid = 'halo_audit_head'::regclass)
union select 'halo_journal/' || stream, format('halo_journal where stream = %L', stream)
  from (select distinct stream from halo_journal) streams
union select 'halo_docs/' || kind, format('halo_docs where kind = %L', kind)
  from (select distinct kind from halo_docs) kinds
order by 1)sql";

struct HalosRows {
  std::string name;  // It is one of kHalosContentsSql.
  std::string label;
  std::string query;
  absl::Status (*read)(HalosFile&);
  bool are_documents = false;  // Otherwise the rows are the lines of one log.
};

// The labels and the order are those of an import of files.
std::vector<HalosRows> CopiedHalosRows() {
  const auto log = [](const std::string& stream, absl::Status (*read)(HalosFile&)) {
    return HalosRows{"halo_journal/" + stream, "journal/" + stream,
                     absl::StrFormat(kHalosLogSql, stream), read};
  };
  const auto documents = [](const std::string& kind, absl::Status (*read)(HalosFile&)) {
    return HalosRows{"halo_docs/" + kind, "docs/" + kind, absl::StrFormat(kHalosDocumentsSql, kind),
                     read, true};
  };
  return {
      log("devices", ReadHalosDevices),
      log("requests", ReadHalosRequests),
      log("session-revocations", ReadHalosSessions),
      log("killswitch", ReadHalosKills),
      log("controller-state", ReadHalosActions),
      log("scim", ReadHalosScim),
      {"halo_reports", "reports", kHalosReportsSql, ReadHalosReports},
      {"halo_budget_buckets", "budget-buckets", kHalosBudgetsSql, ReadHalosBudgets, true},
      documents("audit-cursor", ReadHalosCursor),
      documents("rollout-state", ReadHalosRollout),
      {"halo_journal/approvals", "docs/rollout-approvals",
       absl::StrFormat(kHalosLogSql, "approvals"), ReadHalosApprovals},
      {"halo_revocations", "revocations", kHalosRevocationsSql, ReadHalosRevocations},
      {"halo_service_tokens", "service-tokens", kHalosServiceTokensSql, ReadHalosServiceTokens}};
}

// No kill, revocation or grant depends on these.
const std::map<std::string, const char*>& DispensableHalosRows() {
  static const std::map<std::string, const char*> rows = {
      {"halo_budget_batches", "the ids of usage reports"},
      {"halo_docs/audit-signing", "which the signed audit entries repeat"},
      {"halo_docs/verdict", "which the next tick judges again"},
      {"halo_kv", "such as enrollment tokens and logins under way"},
      {"halo_leases", "which servers take again"},
      {"halo_report_history", "the older reports of each device"},
      {"halo_request_pending", "which follow from the requests"},
      {"halo_shadow_budget", "so halo-shadow starts with its whole budget"},
      {"halo_shadow_pairs", "the answers that halo-shadow compared"},
      {"halo_shadow_reservations", "the replays under way"}};
  return rows;
}

// It has the number of rows under each name that has some.
using HalosContents = std::map<std::string, std::uint64_t>;

absl::StatusOr<HalosContents> CountHalosContents(engine::SqlTransaction& database) {
  ASSIGN_OR_RETURN(const auto parts, database.Run(kHalosContentsSql, {}));
  HalosContents contents;
  for (const engine::SqlRow& part : parts) {
    ASSIGN_OR_RETURN(const std::int64_t count, CountForeignRows(database, part[1]));
    if (count > 0) {
      contents[part[0]] = static_cast<std::uint64_t>(count);
    }
  }
  return contents;
}

LineSource HalosRowsAsLines(engine::SqlTransaction& database, const std::string& query) {
  return [&database, query](const LineTaker& take) {
    return ForEachForeignRow(database, query, [&take](const engine::SqlRow& row) {
      return At("row " + row[0], take(engine::FromHex(row[1]).value_or("")));
    });
  };
}

absl::Status ReadHalosRows(engine::SqlTransaction& database, const HalosRows& rows,
                           HalosFile& file) {
  if (!rows.are_documents) {
    file.lines = HalosRowsAsLines(database, rows.query);
    return rows.read(file);
  }
  return ForEachForeignRow(database, rows.query, [&](const engine::SqlRow& row) {
    const auto text = [&row] { return engine::FromHex(row[1]).value_or(""); };
    HalosFile document{{}, row[0], text, file.journal, file.sink};
    absl::Status status = At(row[0], rows.read(document));
    file.copied += document.copied;
    return status;
  });
}

// Only the head reveals that the newest entries are gone.
absl::Status CheckHalosHead(engine::SqlTransaction& database, const AuditChain& chain) {
  ASSIGN_OR_RETURN(const auto head,
                   database.Run("select seq::text, hash from halo_audit_head", {}));
  const engine::SqlRow expected = {std::to_string(chain.total), chain.head};
  return GUARD("import.halos-head", head.size() == 1 && head[0] == expected)
             ? absl::OkStatus()
             : absl::DataLossError(absl::StrFormat(
                   "source audit chain does not verify: it ends at seq %d, and halo_audit_head "
                   "names another entry",
                   chain.total));
}

absl::Status ReadHalosDatabase(engine::SqlTransaction& database, const HalosContents& contents,
                               engine::LoadSink& sink, engine::Timestamp now, Report& report) {
  report.is_new_store = true;
  RETURN_IF_ERROR(DemandSoundPolicy(sink));
  JournalBuilder journal(sink, now);
  HalosAudit audit{{}, Covers::kRefuse, "restore the older rows of halo_audit from a backup"};
  audit.segments.emplace_back("halo_audit", HalosRowsAsLines(database, kHalosAuditSql));
  ASSIGN_OR_RETURN(const auto signing,
                   database.Run(absl::StrFormat(kHalosDocumentsSql, "audit-signing"), {}));
  if (!signing.empty()) {
    audit.signing_record = engine::FromHex(signing[0][1]).value_or("");
  }
  ASSIGN_OR_RETURN(const AuditChain chain, ReadHalosAudit(audit, journal, report));
  RETURN_IF_ERROR(CheckHalosHead(database, chain));
  for (const HalosRows& rows : CopiedHalosRows()) {
    // An older schema lacks some tables.
    if (!contents.contains(rows.name)) {
      continue;
    }
    HalosFile file{{}, "", {}, journal, sink};
    RETURN_IF_ERROR(At(rows.name, ReadHalosRows(database, rows, file)));
    report.AddCount(rows.label, file.copied);
    ReportLossesOf(file, rows.name, report);
  }
  RETURN_IF_ERROR(journal.Flush());
  for (const auto& [name, what] : DispensableHalosRows()) {
    report.LeaveOut(contents.contains(name) ? contents.at(name) : 0,
                    absl::StrFormat("rows of %s, %s", name, what));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Source> OpenHalosDatabase(engine::SqlTransaction& database) {
  ASSIGN_OR_RETURN(const bool is_halos, HasForeignTable(database, "halo_audit_head"));
  if (!is_halos) {
    return absl::FailedPreconditionError(
        "the source has no table halo_audit_head, so it is no database of Halos; check its URL");
  }
  // A lower setting would round the dollars of budgets.
  RETURN_IF_ERROR(database.Run("set local extra_float_digits = 3", {}).status());
  ASSIGN_OR_RETURN(HalosContents contents, CountHalosContents(database));
  const std::vector<HalosRows> copied = CopiedHalosRows();
  std::vector<std::string> refused;
  for (const auto& [name, count] : contents) {
    const bool is_known = DispensableHalosRows().contains(name) ||
                          std::ranges::find(copied, name, &HalosRows::name) != copied.end();
    if (!GUARD("import.known-rows", is_known)) {
      refused.push_back(name);
    }
  }
  if (!refused.empty()) {
    return absl::FailedPreconditionError(
        "this release cannot import " + JoinTexts(refused, ", ") +
        "; to go on without that data, delete those rows in a copy of the database");
  }
  return Source(std::bind_front(ReadHalosDatabase, std::ref(database), std::move(contents)));
}

}  // namespace api::importing
