#include "engine/sqlite/schema.h"

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace engine::sqlite::inline libhalo {
namespace {

constexpr int kApplicationId = 0x48414c4f;  // "HALO"

constexpr char kTables[] = R"sql(
create table halo_streams (
  stream_id integer primary key, name text not null unique, floor integer not null default 0,
  floor_digest integer, floor_rows integer, floor_sum integer,
  keyed integer not null, chained integer not null);
create table halo_journal (
  stream_id integer not null, position integer not null, tx integer not null, key blob,
  previous integer, flags integer not null, at integer not null, checksum integer not null,
  digest integer not null, record blob not null, primary key (stream_id, position));
create table halo_idempotency (
  key blob not null primary key, request blob not null, answer blob not null,
  tx integer not null, at integer not null);
create index halo_idempotency_age on halo_idempotency (at);
create table halo_kv (
  key blob not null primary key, value blob not null, number integer not null, expires_at integer);
create index halo_kv_expiry on halo_kv (expires_at) where expires_at is not null;
create table halo_leases (
  name text primary key, holder blob not null, token integer not null, expires_at integer not null
) without rowid;
create table halo_heartbeat (
  replica text primary key, at integer not null, feature_level integer not null,
  streams text not null, positions text not null, fold_versions text not null,
  state_digests text not null) without rowid;
create table halo_budget_buckets (
  budget blob not null, key blob not null, start integer not null, expires_at integer not null,
  nano_usd integer not null, tokens integer not null, primary key (budget, key, start)
) without rowid;
create index halo_budget_buckets_expiry on halo_budget_buckets (expires_at);
create table halo_budget_batches (id blob primary key, expires_at integer not null) without rowid;
create index halo_budget_batches_expiry on halo_budget_batches (expires_at);
create table halo_budget_reservations (
  id blob not null, budget blob not null, key blob not null, expires_at integer not null,
  nano_usd integer not null, tokens integer not null, primary key (budget, key, id)) without rowid;
create index halo_budget_reservations_id on halo_budget_reservations (id);
create index halo_budget_reservations_expiry on halo_budget_reservations (expires_at);
create view halo_audit as
  select position as seq, json_extract(entry, '$.time') as time,
    json_extract(entry, '$.actor') as actor, json_extract(entry, '$.action') as action,
    json_extract(entry, '$.target') as target, entry
  from (select position, cast(record as text) as entry from halo_journal
        where stream_id = (select stream_id from halo_streams where chained));
)sql";

}  // namespace

absl::Status BeginNewStore(Connection& connection) {
  // A commit logs whole pages, so small ones make a lone writer faster.
  RETURN_IF_ERROR(connection.RunScript(
      "pragma page_size = 2048; pragma journal_mode = off; pragma synchronous = off; begin"));
  RETURN_IF_ERROR(connection.RunScript(
      absl::StrFormat("pragma application_id = %d; %s", kApplicationId, kTables)));
  return RaiseFormat(connection, kCurrentFormat).status();
}

absl::StatusOr<bool> RaiseFormat(Connection& connection, int format) {
  ASSIGN_OR_RETURN(const std::int64_t present, connection.Number("pragma user_version"));
  if (GUARD_AGAINST("sqlite.keeps-format", present >= format)) {
    return false;
  }
  RETURN_IF_ERROR(connection.RunScript(absl::StrFormat("pragma user_version = %d", format)));
  return true;
}

absl::Status CheckFormat(Connection& connection) {
  ASSIGN_OR_RETURN(const std::int64_t application, connection.Number("pragma application_id"));
  ASSIGN_OR_RETURN(const std::int64_t format, connection.Number("pragma user_version"));
  const bool is_known = format >= kOldestFormat && format <= kRetirementFormat;
  if (GUARD("sqlite.format", application == kApplicationId && is_known)) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(
      application != kApplicationId
          ? absl::StrFormat("%s is not a Halo store: its application id is %d, not %d",
                            connection.path(), application, kApplicationId)
          : absl::StrFormat("%s is of format %d; this program reads formats %d to %d",
                            connection.path(), format, kOldestFormat, kRetirementFormat));
}

absl::Status CheckPages(Connection& connection) {
  std::string finding = "ok";
  const absl::Status status = connection.Run("pragma integrity_check(1)", {}, [&](ResultRow& row) {
    finding = row.Bytes(0).substr(row.Bytes(0).rfind('\n') + 1);  // The first line is a title.
  });
  return GUARD("sqlite.pages", finding == "ok")
             ? status
             : absl::DataLossError(connection.path() + " is damaged: " + finding);
}

}  // namespace engine::sqlite::inline libhalo
