#include "engine/postgres/admin/readers.h"

#include <absl/strings/str_format.h>

#include "engine/base/cures.h"
#include "engine/base/reason.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/sql/rights.h"

namespace engine::postgres::inline libhalo {
namespace {

// It takes the schema. The columns say whether the role can append, select, and call the functions.
constexpr char kOwnAccessSql[] = R"sql(select pg_catalog.has_table_privilege(c.oid, 'insert'),
  pg_catalog.has_table_privilege(c.oid, 'select'),
  exists (select from pg_catalog.pg_proc p
    where p.pronamespace = n.oid and p.proname = 'halo_reader_streams'
      and pg_catalog.has_function_privilege(p.oid, 'execute'))
from pg_catalog.pg_class c join pg_catalog.pg_namespace n on n.oid = c.relnamespace
where n.nspname = %s and c.relname = 'halo_journal')sql";

// It takes a stream's name.
constexpr char kStreamToGrantSql[] =
    "select s.stream_id, halo_reader_key_mark(pg_catalog.convert_to("
    "'person-keys/' || s.stream_id::text, 'UTF8')) from halo_streams s where s.name = %s";

absl::Status AddReadableStream(pqxx::transaction_base& work, const std::string& role,
                               const std::string& stream) {
  const pqxx::result found = work.exec(absl::StrFormat(kStreamToGrantSql, work.quote(stream)));
  if (found.empty()) {
    return absl::InvalidArgumentError(absl::StrFormat(
        "the store has no stream \"%s\"; a program adds its streams when it opens the store",
        stream));
  }
  if (found[0][1].as<bool>()) {
    return absl::InvalidArgumentError(absl::StrFormat(
        "the stream %s holds persons' keys, which no reading role may have", stream));
  }
  work.exec(absl::StrFormat("insert into halo_readers values (%s, %d) on conflict do nothing",
                            work.quote(role), found[0][0].as<int>()));
  return absl::OkStatus();
}

}  // namespace

absl::Status SetReadingGrant(pqxx::transaction_base& work, const std::string& schema,
                             const ReadingGrant& grant) {
  const std::string name = work.quote(grant.role);
  const bool had_streams =
      !work.exec("delete from halo_readers where role_name = " + name + " returning 1").empty();
  if (work.exec("select 1 from pg_catalog.pg_roles where rolname::text = " + name).empty()) {
    // The rows of a dropped role can still be removed.
    return had_streams && grant.streams.empty()
               ? absl::OkStatus()
               : absl::InvalidArgumentError(absl::StrFormat("role %s does not exist", grant.role));
  }
  for (const std::string& stream : grant.streams) {
    RETURN_IF_ERROR(AddReadableStream(work, grant.role, stream));
  }
  const std::string role = work.quote_name(grant.role);
  for (const char* routine : kReaderRoutines) {
    work.exec(grant.streams.empty()
                  ? absl::StrFormat("revoke execute on function %s from %s", routine, role)
                  : absl::StrFormat("grant execute on function %s to %s", routine, role));
  }
  if (!grant.streams.empty()) {
    work.exec("grant usage on schema " + work.quote_name(schema) + " to " + role);
  }
  return absl::OkStatus();
}

absl::StatusOr<Access> FindAccess(pqxx::transaction_base& work, const std::string& schema) {
  const pqxx::result rights = work.exec(absl::StrFormat(kOwnAccessSql, work.quote(schema)));
  if (rights.empty()) {
    return absl::UnavailableError("the journal's table is gone");
  }
  if (rights[0][1].as<bool>()) {
    return rights[0][0].as<bool>() ? Access::kServing : Access::kSelecting;
  }
  if (rights[0][2].as<bool>() && !ListStreams(work, schema, Access::kGranted).empty()) {
    return Access::kGranted;
  }
  return WithReason(
      Reason::kForbidden,
      absl::PermissionDeniedError(absl::StrFormat(
          "the role may read no stream; as the owner of the tables, run `halo-server migrate "
          "--grant-read-to ROLE --read-streams NAMES`, or for a role that also writes %s",
          CuresOfProgram().grant)));
}

Catalogue ListStreams(pqxx::transaction_base& work, const std::string& schema, Access access) {
  const char* source =
      access == Access::kGranted ? "halo_reader_streams() where is_whole" : "halo_streams";
  Catalogue streams;
  for (const auto& row : work.exec(absl::StrFormat("select stream_id, name from %s.%s order by 1",
                                                   work.quote_name(schema), source))) {
    streams.push_back({StreamId{row[0].as<std::uint32_t>()}, row[1].as<std::string>()});
  }
  return streams;
}

}  // namespace engine::postgres::inline libhalo
