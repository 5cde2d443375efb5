#include "api/cli/store/event_tables.h"

#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/postgres/admin/foreign.h"

namespace api::cli {
namespace {

// It returns the encoding, and whether each of kMakeEventTables exists. `if not exists` would need
// the right to create even what exists.
constexpr char kFindEventTables[] = R"sql(
    select current_setting('server_encoding'), (to_regnamespace('halo_events') is not null)::text,
      (to_regclass('halo_events.streams') is not null)::text,
      (to_regclass('halo_events.records') is not null)::text)sql";

constexpr const char* kMakeEventTables[] = {"create schema halo_events",
                                            R"sql(create table halo_events.streams (
      stream text primary key, store_id text not null, checkpoint text not null,
      floor text not null, floor_rows numeric not null, floor_sum numeric not null,
      root_type text not null, updated_at timestamptz not null))sql",
                                            R"sql(create table halo_events.records (
      stream text not null, position bigint not null, tx bigint not null, at timestamptz not null,
      key text, payload jsonb, bytes bytea, removed boolean not null, metadata jsonb,
      previous bigint, checksum bigint not null, digest text not null,
      primary key (stream, position)))sql"};

constexpr char kReadMirroredStreams[] = R"sql(
    select stream, store_id, checkpoint, floor, floor_rows::text, floor_sum::text, root_type,
      (updated_at > now() - interval '1 minute')::text
    from halo_events.streams)sql";

constexpr char kPutMirroredStream[] = R"sql(
    insert into halo_events.streams
    values ($1, $2, $3, $4, $5::text::numeric, $6::text::numeric, $7, now())
    on conflict (stream) do update set store_id = $2, checkpoint = $3, floor = $4,
      floor_rows = $5::text::numeric, floor_sum = $6::text::numeric, root_type = $7,
      updated_at = now())sql";

constexpr char kAddMirroredRecords[] = R"sql(
    insert into halo_events.records
    select l.stream, l.position, l.tx, l.at, coalesce(l.key, '\x' || l.key_hex),
      coalesce(l.record, to_jsonb(l.text)), decode(l.hex, 'hex'), l.removed is true, l.metadata,
      nullif(l.previous, 0), ('x' || l.checksum)::bit(64)::bigint, l.digest
    from jsonb_to_recordset($1::text::jsonb) l(
      stream text, position bigint, tx bigint, at timestamptz, key text, key_hex text, record jsonb,
      text text, hex text, removed boolean, previous bigint, checksum text, digest text,
      metadata jsonb))sql";

constexpr char kRemoveMirroredRecords[] = R"sql(
    delete from halo_events.records
    where stream = $1 and position > $2::text::bigint and position <= $3::text::bigint)sql";

// The role may lack the right to update this table.
constexpr char kRemoveMirroredPayloads[] = R"sql(
    with removed as (
      delete from halo_events.records
      where stream = $1 and (payload is not null or bytes is not null) returning *)
    insert into halo_events.records
    select r.stream, r.position, r.tx, r.at, r.key, null, null, r.removed, r.metadata, r.previous,
      r.checksum, r.digest
    from removed r)sql";

// The row at the floor always stays, even if it is a removal.
constexpr char kCompactMirroredRecords[] = R"sql(
    delete from halo_events.records where stream = $1 and position = any(array(
      select unnest(array[r.previous,
        case when r.removed and r.position < $3::text::bigint then r.position end])
      from halo_events.records r
      where r.stream = $1 and r.position between $2::text::bigint and $3::text::bigint)))sql";

constexpr char kFitsSums[] = R"sql(
    select (count(*) = $3::text::numeric
      and (coalesce(sum(checksum), 0) - $4::text::numeric) % 18446744073709551616 = 0)::text
    from halo_events.records
    where stream = $1 and position > $5::text::bigint and position <= $2::text::bigint)sql";

std::string TextOfPosition(engine::Position position) {
  return std::to_string(Raw(position));
}

}  // namespace

absl::StatusOr<EventTables> EventTables::Begin(const engine::postgres::Options& database) {
  ASSIGN_OR_RETURN(auto sql, engine::postgres::BeginForeignInTurn(database, "halo_events"));
  ASSIGN_OR_RETURN(const auto found, sql->Run(kFindEventTables, {}));
  // SQL_ASCII stores any bytes as they come.
  const std::string& encoding = found.front().front();
  const std::string fault = encoding == "UTF8" || encoding == "SQL_ASCII"
                                ? ""
                                : "the mirror's database has the encoding " + encoding +
                                      ", which cannot hold every text; give it one with UTF8";
  for (std::size_t i = 0; i < std::size(kMakeEventTables); ++i) {
    if (found.front()[i + 1] != "true") {
      RETURN_IF_ERROR(fault.empty() ? sql->Run(kMakeEventTables[i], {}).status()
                                    : absl::FailedPreconditionError(fault));
    }
  }
  return EventTables(std::move(sql), fault);
}

absl::StatusOr<std::map<std::string, MirroredStream>> EventTables::ReadStreams() {
  ASSIGN_OR_RETURN(const auto rows, sql_->Run(kReadMirroredStreams, {}));
  std::map<std::string, MirroredStream> streams;
  for (const engine::SqlRow& row : rows) {
    ASSIGN_OR_RETURN(const engine::Checkpoint after, engine::Checkpoint::Parse(row[2]));
    ASSIGN_OR_RETURN(const engine::Checkpoint floor, engine::Checkpoint::Parse(row[3]));
    streams[row[0]] = {
        row[1],
        row[6],
        after,
        {floor.position(), floor.digest(), std::strtoull(row[4].c_str(), nullptr, 10),
         std::strtoull(row[5].c_str(), nullptr, 10)},
        row[7] == "true"};
  }
  return streams;
}

absl::Status EventTables::PutStream(const std::string& name, const MirroredStream& stream) {
  const engine::Floor& floor = stream.floor;
  return sql_
      ->Run(kPutMirroredStream,
            {name, stream.store_id, stream.after.ToString(),
             engine::Checkpoint(floor.position, floor.digest).ToString(),
             std::to_string(floor.rows), std::to_string(floor.sum), stream.type})
      .status();
}

absl::Status EventTables::AddRecords(const std::string& lines) {
  absl::Status added = sql_->Run(kAddMirroredRecords, {lines}).status();
  if (absl::IsInvalidArgument(added) && !encoding_fault_.empty()) {
    return absl::FailedPreconditionError(encoding_fault_ + " (" + engine::MessageOf(added) + ")");
  }
  return added;
}

absl::Status EventTables::RemoveAfter(const std::string& stream, engine::Position position,
                                      engine::Position last) {
  return sql_->Run(kRemoveMirroredRecords, {stream, TextOfPosition(position), TextOfPosition(last)})
      .status();
}

absl::Status EventTables::RemovePayloads(const std::string& stream) {
  return sql_->Run(kRemoveMirroredPayloads, {stream}).status();
}

absl::StatusOr<bool> EventTables::HasRowAt(const std::string& stream, engine::Checkpoint place) {
  ASSIGN_OR_RETURN(const auto rows,
                   sql_->Run("select position || '-' || digest from halo_events.records "
                             "where stream = $1 and position = $2::text::bigint",
                             {stream, TextOfPosition(place.position())}));
  return !rows.empty() && rows.front().front() == place.ToString();
}

absl::StatusOr<bool> EventTables::Fits(const std::string& stream, engine::Position position,
                                       const engine::Floor& sums) {
  ASSIGN_OR_RETURN(
      const auto fits,
      sql_->Run(kFitsSums, {stream, TextOfPosition(sums.position), std::to_string(sums.rows),
                            std::to_string(sums.sum), TextOfPosition(position)}));
  return fits.front().front() == "true";
}

absl::StatusOr<bool> EventTables::KeepOnly(const std::string& stream, engine::Position position,
                                           std::span<const engine::Record> page) {
  engine::Floor sums{.position = page.back().position, .rows = page.size()};
  std::string kept;
  for (const engine::Record& row : page) {
    sums.sum += row.checksum;
    kept.append(kept.empty() ? "{" : ",").append(TextOfPosition(row.position));
  }
  const std::string remove = std::string(kRemoveMirroredRecords) +
                             " and position not in (select unnest($4::text::bigint[]))";
  RETURN_IF_ERROR(sql_->Run(remove, {stream, TextOfPosition(position),
                                     TextOfPosition(sums.position), kept + "}"})
                      .status());
  return Fits(stream, position, sums);
}

absl::StatusOr<bool> EventTables::Compact(const std::string& stream, const engine::Floor& before,
                                          const engine::Floor& floor) {
  const std::string end = TextOfPosition(floor.position);
  RETURN_IF_ERROR(
      sql_->Run(kCompactMirroredRecords, {stream, TextOfPosition(before.position), end}).status());
  return Fits(stream, {}, floor);
}

}  // namespace api::cli
