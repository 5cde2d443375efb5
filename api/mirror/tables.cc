#include "api/mirror/tables.h"

#include <algorithm>
#include <cstdlib>

#include <absl/strings/str_format.h>

#include "api/common/json.h"
#include "api/import/hyperfleet_rows.h"
#include "api/import/hyperfleet_tables.h"
#include "engine/base/status_macros.h"

namespace api::mirror {
namespace {

// A release that changes the tables raises it.
constexpr char kMirrorFormat[] = "1";
constexpr std::size_t kMirrorBatchBytes = std::size_t{1} << 20;
// It is well below the timeout for an idle transaction.
constexpr engine::Duration kMirrorBatchAge = std::chrono::seconds(1);
// A server that hangs is given up after the first. A batch may delete a whole table.
constexpr engine::Duration kMirrorBeginTime = std::chrono::seconds(15);
constexpr engine::Duration kMirrorBatchTime = std::chrono::minutes(10);

struct MirrorLayout {
  const char* name;
  const char* columns;
  const char* key = "";    // The column that has a record's key.
  const char* index = "";  // The columns of a further index.
};

// They are in the order of MirrorTable. No constraint may refuse what the store has taken, so texts
// have no limit and there are no foreign keys.
constexpr std::array<MirrorLayout, kMirrorTables + 1> kMirrorLayouts = {{
    {importing::kHyperFleetTables[importing::kResourceRows],
     R"sql(id text primary key, created_time timestamptz not null,
  updated_time timestamptz not null, deleted_time timestamptz, kind text not null,
  name text not null, href text, created_by text not null, updated_by text not null,
  deleted_by text, owner_id text, owner_kind text, owner_href text, spec jsonb not null,
  generation integer not null, tenancy jsonb not null)sql",
     "id", "owner_id"},
    {importing::kHyperFleetTables[importing::kLabelRows],
     "resource_id text, key text, value text not null, primary key (resource_id, key)",
     "resource_id"},
    {importing::kHyperFleetTables[importing::kReferenceRows],
     R"sql(source_id text, ref_type text, target_id text, target_kind text not null,
  primary key (source_id, ref_type, target_id))sql",
     "source_id", "target_id"},
    {importing::kHyperFleetTables[importing::kConditionRows],
     R"sql(resource_id text, type text, status text not null, reason text, message text,
  observed_generation integer not null, created_time timestamptz not null,
  last_updated_time timestamptz not null, last_transition_time timestamptz not null,
  primary key (resource_id, type))sql",
     "resource_id"},
    {importing::kHyperFleetTables[importing::kReportRows],
     R"sql(id text not null, created_time timestamptz not null, updated_time timestamptz not null,
  resource_type text not null, resource_id text, adapter text,
  observed_generation integer not null, last_report_time timestamptz not null,
  conditions jsonb not null, data jsonb, metadata jsonb, primary key (resource_id, adapter))sql"},
    {"devices",
     R"sql(id text primary key, user_id text not null, canonical_user text not null,
  groups jsonb not null, created_time timestamptz not null, expires_time timestamptz not null,
  last_seen_time timestamptz, revoked boolean not null, revoked_by text)sql",
     "id"},
    {"kills",
     "name text primary key, killed_time timestamptz not null, killed_by text not null, "
     "reason text",
     "name"},
    {"requests",
     R"sql(id text primary key, user_id text not null, canonical_user text not null,
  kind text not null, item text not null, justification text, ring text, status text not null,
  created_time timestamptz not null, decided_time timestamptz, decided_by text, note text,
  pr_url text, review jsonb)sql",
     "id"},
    {"audit",
     R"sql(seq bigint primary key, tx bigint not null, time timestamptz not null,
  actor text not null, action text not null, target text, ip text, request_id text,
  details jsonb not null, prev text, hash text not null)sql",
     "", "time"},
    {"position",
     R"sql(tx bigint not null, committed_time timestamptz, checked_time timestamptz not null,
  lease_token text not null, cursor text not null, format integer primary key)sql"},
}};

// All settings end with the transaction, as a pooler needs. The timeouts free the lock of a writer
// that has frozen or vanished. A commit that a crash loses takes its position along, so it is
// simply made again. Without sequential scans, stale statistics cannot make a write read a table.
constexpr char kMirrorSettingsSql[] = R"sql(select pg_catalog.set_config(name, setting, true)
from (values ('search_path', 'pg_catalog'), ('halo_mirror.writer', 'on'), ('lock_timeout', '5s'),
  ('statement_timeout', '0'), ('transaction_timeout', '0'), ('synchronous_commit', 'off'),
  ('idle_in_transaction_session_timeout', '10s'), ('tcp_keepalives_idle', '10'),
  ('tcp_keepalives_interval', '3'), ('tcp_keepalives_count', '3'), ('enable_seqscan', 'off'),
  ('jit', 'off'), ('log_parameter_max_length_on_error', '0')) settings (name, setting)
where name like '%.%' or pg_catalog.current_setting(name, true) is not null)sql";

// The number is "halomirr" in ASCII.
constexpr char kMirrorLockSql[] = "select pg_advisory_xact_lock(7521412078518235762)::text";

constexpr char kMirrorTablesSql[] = R"sql(select name,
  (to_regclass('halo_mirror.' || quote_ident(name)) is not null)::text
from jsonb_array_elements_text($1::text::jsonb) with ordinality names (name, place)
order by place)sql";

// `if not exists` would need the right to create schemas even where this one exists.
constexpr char kMirrorSchemaSql[] = R"sql(do $$ begin
  if current_setting('server_encoding') <> 'UTF8' then
    raise exception 'the mirror needs a database with the encoding UTF8';
  end if;
  if to_regnamespace('halo_mirror') is null then
    create schema halo_mirror;
  end if;
end $$)sql";

constexpr char kMirrorRefusalSql[] = R"sql(create or replace function halo_mirror.refuse_write()
returns trigger language plpgsql as $$ begin
  if pg_catalog.current_setting('halo_mirror.writer', true) is distinct from 'on' then
    raise exception 'halo_mirror.% is read-only; make the change through Halo', tg_table_name
      using errcode = 'insufficient_privilege';
  end if;
  return null;
end $$)sql";

constexpr char kMirrorClaimSql[] = R"sql(select format::text, lease_token, cursor,
  (clock_timestamp() not between checked_time and checked_time + $1::text::interval)::text,
  greatest(0, extract(epoch from clock_timestamp() - checked_time) * 1000)::bigint::text
from halo_mirror.position)sql";

// It returns the first fault, and whether all tables exist.
constexpr char kMirrorInspectionSql[] = R"sql(with tables as (
  select name, c.oid from jsonb_array_elements_text($1::text::jsonb) name
  left join pg_class c on relname = name and relnamespace = to_regnamespace('halo_mirror'))
select case
  when current_setting('server_encoding') <> 'UTF8' then 'the encoding is not UTF8'
  when schema is null and not has_database_privilege(current_database(), 'create')
    then 'the role may not create the schema halo_mirror'
  when not has_schema_privilege(schema, 'usage') then 'the role may not use the schema halo_mirror'
  when not is_whole and not has_schema_privilege(schema, 'create')
    then 'the role may not create tables in halo_mirror'
  else (select min(format('the role lacks %s on halo_mirror.%s', privilege, name))
    from tables, unnest(array['select', 'insert',
      case name when 'position' then 'update' else 'delete' end]) privilege
    where not has_table_privilege(oid, privilege))
  end, is_whole::text
from (select to_regnamespace('halo_mirror')::oid, every(oid is not null) from tables)
  facts (schema, is_whole))sql";

constexpr char kMirrorPositionSql[] = R"sql(insert into halo_mirror.position (tx, committed_time,
  checked_time, lease_token, cursor, format)
values ($1::text::bigint, nullif($2::text, '')::timestamptz, clock_timestamp(), $3::text,
  $4::text, $5::text::integer)
on conflict (format) do update set tx = excluded.tx, committed_time = excluded.committed_time,
  checked_time = excluded.checked_time, lease_token = excluded.lease_token,
  cursor = excluded.cursor)sql";

// A report's key is `<resource id>/<adapter>`. The first condition lets the index find the rows.
constexpr char kMirrorRemoveReportsSql[] = R"sql(delete from halo_mirror.adapter_statuses
where resource_id = any(array(
    select split_part(key, '/', 1) from jsonb_array_elements_text($1::text::jsonb) key))
  and (resource_id || '/' || adapter in (select jsonb_array_elements_text($1::text::jsonb)))
    is true)sql";

std::string MirrorRemovalSql(const MirrorLayout& layout) {
  return std::string_view(layout.name) == importing::kHyperFleetTables[importing::kReportRows]
             ? kMirrorRemoveReportsSql
             : absl::StrFormat(
                   "delete from halo_mirror.%s "
                   "where %s = any(array(select jsonb_array_elements_text($1::text::jsonb)))",
                   layout.name, layout.key);
}

std::string MirrorTableNames() {
  JsonArray names;
  for (const MirrorLayout& layout : kMirrorLayouts) {
    names.emplace_back(layout.name);
  }
  return CanonicalJson(names);
}

absl::StatusOr<MirrorClaim> ParseMirrorClaim(const engine::SqlRow& row, bool lacked_tables) {
  if (row[0] != kMirrorFormat) {
    return absl::FailedPreconditionError("the mirror has format " + row[0] +
                                         ", which only a newer release can write");
  }
  const std::size_t blank = row[1].find(' ');
  const std::string writer = row[1].substr(0, blank);
  const std::size_t slash = writer.find('/');
  return MirrorClaim{writer.substr(0, slash),
                     row[2],
                     row[3] == "true",
                     lacked_tables,
                     std::chrono::milliseconds(std::strtoll(row[4].c_str(), nullptr, 10)),
                     blank == std::string::npos ? "" : row[1].substr(blank + 1),
                     slash == std::string::npos ? "" : writer.substr(slash + 1)};
}

}  // namespace

absl::StatusOr<MirrorInspection> InspectMirror(engine::SqlSession& session) {
  const engine::Deadline deadline = engine::Deadline::After(kMirrorBeginTime);
  const std::vector<engine::SqlStep> steps = {{"begin isolation level read committed read only"},
                                              {kMirrorSettingsSql},
                                              {kMirrorInspectionSql, {MirrorTableNames()}}};
  ASSIGN_OR_RETURN(const auto facts, session.Run(steps, deadline));
  MirrorInspection found{.fault = facts[0][0]};
  if (!found.fault.empty() || facts[0][1] != "true") {
    return found;
  }
  ASSIGN_OR_RETURN(const auto rows, session.Run({{kMirrorClaimSql, {"0"}}}, deadline));
  if (!rows.empty()) {
    ASSIGN_OR_RETURN(found.claim, ParseMirrorClaim(rows[0], /*lacked_tables=*/false));
  }
  return found;
}

absl::StatusOr<MirrorClaim> MirrorTransaction::Begin(engine::Duration silence) {
  steps_ = {{"begin isolation level read committed read write"},
            {kMirrorSettingsSql},
            {kMirrorLockSql},
            {kMirrorTablesSql, {MirrorTableNames()}}};
  ASSIGN_OR_RETURN(const auto existing, Send(kMirrorBeginTime));
  const bool lacked_tables = QueueMissingTables(existing);
  const auto silence_ms = std::chrono::ceil<std::chrono::milliseconds>(silence).count();
  steps_.push_back(
      {std::string(kMirrorClaimSql) + " for update", {absl::StrFormat("%d ms", silence_ms)}});
  ASSIGN_OR_RETURN(const auto rows, Send(kMirrorBeginTime));
  return rows.empty() ? MirrorClaim() : ParseMirrorClaim(rows[0], lacked_tables);
}

bool MirrorTransaction::QueueMissingTables(const std::vector<engine::SqlRow>& existing) {
  const auto exists = [](const engine::SqlRow& table) { return table[1] == "true"; };
  if (std::ranges::all_of(existing, exists)) {
    return false;
  }
  steps_ = {{kMirrorSchemaSql}, {kMirrorRefusalSql}};
  for (std::size_t i = 0; i < kMirrorLayouts.size(); ++i) {
    const MirrorLayout& layout = kMirrorLayouts[i];
    if (exists(existing[i])) {
      continue;
    }
    const std::string table = std::string("halo_mirror.") + layout.name;
    steps_.push_back({absl::StrFormat("create table %s (%s)", table, layout.columns)});
    if (*layout.index != '\0') {
      steps_.push_back({absl::StrFormat("create index on %s (%s)", table, layout.index)});
    }
    // Deleting the position asks for a refill.
    steps_.push_back(
        {absl::StrFormat("create trigger read_only before insert or update%s on %s "
                         "for each statement execute function halo_mirror.refuse_write()",
                         i == kMirrorTables ? "" : " or delete or truncate", table)});
  }
  return true;
}

bool MirrorTransaction::Remove(MirrorTable table, std::string_view key) {
  bytes_ += key.size();
  return queued_[static_cast<std::size_t>(table)].removed.emplace(key).second;
}

// Unlike `truncate`, a `delete` blocks no reader and leaves older snapshots their rows.
void MirrorTransaction::RemoveAll(MirrorTable table) {
  const auto index = static_cast<std::size_t>(table);
  queued_[index] = {};
  steps_.push_back({std::string("delete from halo_mirror.") + kMirrorLayouts[index].name});
}

void MirrorTransaction::RemoveAuditBefore(std::uint64_t seq) {
  QueueSteps();
  steps_.push_back(
      {"delete from halo_mirror.audit where seq < $1::text::bigint", {std::to_string(seq)}});
}

void MirrorTransaction::Add(MirrorTable table, std::string_view row) {
  std::string& rows = queued_[static_cast<std::size_t>(table)].rows;
  rows.append(rows.empty() ? "[" : ",").append(row);
  bytes_ += row.size();
}

absl::Status MirrorTransaction::SendIfDue() {
  if (bytes_ < kMirrorBatchBytes && !due_.HasPassed()) {
    return absl::OkStatus();
  }
  QueueSteps();
  if (steps_.empty()) {
    steps_.push_back({kMirrorLockSql});  // It keeps the transaction from counting as idle.
  }
  return Send(kMirrorBatchTime).status();
}

absl::Status MirrorTransaction::Commit(const MirrorPosition& position) {
  QueueSteps();
  const bool has_time = position.tx != engine::Tx::kBeforeFirst;
  // These share the token's column, because the role may lack the right to add a column. Release
  // 0.7.0 takes the fingerprint for a part of the token, and so removes it when it writes.
  const std::string writer =
      position.lease_token + "/" + position.masking + " " + position.store_id;
  steps_.push_back({kMirrorPositionSql,
                    {std::to_string(Raw(position.tx)),
                     has_time ? engine::FormatTimestamp(position.committed_at) : "", writer,
                     position.cursor, kMirrorFormat}});
  steps_.push_back({"commit"});
  return Send(kMirrorBatchTime).status();
}

void MirrorTransaction::QueueSteps() {
  for (std::size_t i = 0; i < kMirrorTables; ++i) {
    Queued queued = std::exchange(queued_[i], {});
    if (!queued.removed.empty()) {
      const JsonArray keys(queued.removed.begin(), queued.removed.end());
      steps_.push_back({MirrorRemovalSql(kMirrorLayouts[i]),
                        {importing::WithoutNulEscapes(CanonicalJson(keys))}});
    }
    if (!queued.rows.empty()) {
      steps_.push_back({absl::StrFormat("insert into halo_mirror.%1$s select * from "
                                        "jsonb_populate_recordset(null::halo_mirror.%1$s, "
                                        "$1::text::jsonb)",
                                        kMirrorLayouts[i].name),
                        {importing::WithoutNulEscapes(std::move(queued.rows) + "]")}});
    }
  }
}

absl::StatusOr<std::vector<engine::SqlRow>> MirrorTransaction::Send(engine::Duration time) {
  auto rows = session_.Run(std::exchange(steps_, {}), engine::Deadline::After(time));
  bytes_ = 0;
  due_ = engine::Deadline::After(kMirrorBatchAge);
  return rows;
}

}  // namespace api::mirror
