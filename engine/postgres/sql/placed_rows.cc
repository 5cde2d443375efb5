#include "engine/postgres/sql/placed_rows.h"

#include <algorithm>
#include <utility>

#include "engine/postgres/sql/rows.h"

namespace engine::postgres::inline libhalo {
namespace {

const Statement& kMarkLastSql = *new Statement{"", "select halo_mark_last()"};

const Statement& kNoteCallSql = *new Statement{"", R"sql(insert into halo_calls
values ($1::int8, $2::int8, $3::int8, $4::timestamptz, $5::int8, $6::int4[]))sql"};

const Statement& kFindCallSql = *new Statement{"", R"sql(select last_tx from halo_calls
where last_tx > $2::int8 and call_id = $1::int8 order by last_tx limit 1)sql"};

// Every process sweeps, so each passes the rows that another has locked.
const Statement& kSweepMarksSql = *new Statement{"", R"sql(with gone as (
  delete from halo_durable where ctid = any(array(
    select ctid from halo_durable where tx >= $2::int8 and tx < (select halo_mark())
    order by tx limit $1::int4 for update skip locked))
  returning 1)
select count(*), coalesce(
  (select tx from halo_durable where tx >= $2::int8 order by tx limit 1), $2::int8)
from gone)sql"};

const Statement& kSweepCallsSql = *new Statement{"", R"sql(with gone as (
  delete from halo_calls where ctid = any(array(
    select ctid from halo_calls where last_tx >= $2::int8
    order by last_tx limit $1::int4 for update skip locked))
    and at < clock_timestamp() - $3::int8 * interval '1 microsecond'
  returning 1)
select count(*), coalesce(
  (select last_tx from halo_calls where last_tx >= $2::int8 order by last_tx limit 1), $2::int8)
from gone)sql"};

const Statement& kForgetFactsSql = *new Statement{
    "", "update halo_calls set facts = null where last_tx > 0 and cardinality(facts) > 0"};

ArrayParam Int32Array(const auto& numbers) {
  ArrayParam array(kInt4Oid, numbers.size());
  for (const auto number : numbers) {
    array.AddInt32(static_cast<std::int32_t>(number));
  }
  return array;
}

ArrayParam BytesArray(const std::set<std::string>& texts) {
  ArrayParam array(kByteaOid, texts.size());
  for (const std::string& text : texts) {
    array.AddBytes(text);
  }
  return array;
}

std::int32_t CountedFromView(Tx tx, const Placing& placing) {
  return static_cast<std::int32_t>(Raw(tx) - Raw(placing.view_tx));
}

// A row that the view lacks is one of this call, and will move together with `row`.
std::int64_t PreviousArgument(const Record& row, const Cursors& after) {
  const Position end = std::ranges::find(after, row.stream, &StreamCursor::stream)->position;
  return Signed(Raw(row.previous)) - (row.previous > end ? Signed(Raw(row.position)) : 0);
}

void AddPlacedRows(const Placing& placing, Params& params) {
  const std::size_t size = placing.rows.size();
  ArrayParam streams(kInt4Oid, size);
  ArrayParam txs(kInt4Oid, size);
  ArrayParam keys(kByteaOid, size);
  ArrayParam previous(kInt8Oid, size);
  ArrayParam flags(kInt2Oid, size);
  ArrayParam contents(kInt8Oid, size);
  ArrayParam records(kByteaOid, size);
  records.Reserve(CostOf(placing.rows));
  for (const Record& row : placing.rows) {
    streams.AddInt32(Signed(row.stream));
    txs.AddInt32(CountedFromView(row.tx, placing));
    row.key.empty() ? keys.AddNull() : keys.AddBytes(row.key);
    previous.AddInt64(PreviousArgument(row, placing.assumed.after));
    flags.AddInt16(static_cast<std::int16_t>(row.flags | kPlaced));
    contents.AddInt64(Signed(ContentChecksum(row)));
    records.AddBytes(row.payload.view());
  }
  for (ArrayParam* array : {&streams, &txs, &keys, &previous, &flags, &contents, &records}) {
    params.Array(std::move(*array));
  }
}

Params PlacedAnswers(const Placing& placing) {
  const std::size_t size = placing.answers.size();
  ArrayParam keys(kByteaOid, size);
  ArrayParam requests(kByteaOid, size);
  ArrayParam bodies(kByteaOid, size);
  ArrayParam txs(kInt4Oid, size);
  for (const KeptAnswer& answer : placing.answers) {
    keys.AddBytes(answer.key);
    requests.AddBytes(answer.request);
    bodies.AddBytes(answer.answer);
    txs.AddInt32(CountedFromView(answer.tx, placing));
  }
  Params params;
  for (ArrayParam* array : {&keys, &requests, &bodies, &txs}) {
    params.Array(std::move(*array));
  }
  return std::move(params).NullIf(size == 0);
}

Params ArrayOrNull(ArrayParam array, bool is_null) {
  return std::move(Params().Array(std::move(array))).NullIf(is_null);
}

}  // namespace

Params PlaceParams(const Placing& placing, std::int64_t call_id) {
  Params params;
  AddPlacedRows(placing, params);
  params.Append(PlacedAnswers(placing));
  ArrayParam digests(kInt8Oid, placing.assumed.after.size());
  for (const StreamCursor& cursor : placing.assumed.after) {
    digests.AddInt64(Signed(Raw(cursor.digest)));
  }
  params.Append(CursorParams(placing.assumed.after)).Array(std::move(digests));
  params.Int64(Signed(Raw(placing.view_tx)));
  params.Append(AnswersParams(placing.assumed.answers).NullIf(placing.assumed.answers.empty()));
  const Dependencies& on = placing.dependencies;
  params.Array(BytesArray(on.read_keys));
  params.Append(ArrayOrNull(BytesArray(on.read_prefixes), on.read_prefixes.empty()));
  params.Append(ArrayOrNull(Int32Array(on.model_streams), on.model_streams.empty()));
  params.Append(ArrayOrNull(Int32Array(on.read_facts), on.model_streams.empty()));
  params.Int64(Signed(on.declarations)).Array(Int32Array(on.changed_facts)).Int64(call_id);
  return params;
}

Step MarkLastRows() {
  return {kMarkLastSql, {}};
}

Step NoteCall(std::span<const Record> rows, const Dependencies& dependencies,
              std::int64_t call_id) {
  Params params;
  params.Int64(Signed(Raw(rows.back().tx))).Int64(call_id).Int64(Signed(Raw(rows.front().tx)));
  params.Time(rows.back().at).Int64(Signed(dependencies.declarations));
  return {kNoteCallSql, std::move(params.Array(Int32Array(dependencies.changed_facts)))};
}

Step FindCall(std::int64_t call_id, Tx view_tx) {
  return {kFindCallSql, Params().Int64(call_id).Int64(Signed(Raw(view_tx)))};
}

Step SweepMarks(int limit, std::int64_t from) {
  return {kSweepMarksSql, Params().Int32(limit).Int64(from)};
}

Step SweepCalls(int limit, std::int64_t from) {
  return {kSweepCallsSql, Params().Int32(limit).Int64(from).Micros(kCallLifetime)};
}

Step ForgetFacts() {
  return {kForgetFactsSql, {}};
}

}  // namespace engine::postgres::inline libhalo
