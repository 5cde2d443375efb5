#include "engine/postgres/beat_rows.h"

#include <algorithm>
#include <utility>

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/replica_note.h"

namespace engine::inline halo::postgres {
namespace {

// $1 replica, $2 feature level, $3..$6 streams, positions, fold versions, state digests.
const Statement& kOldBeatSql = *new Statement{
    "",
    "insert into halo_heartbeat as h (replica, at, server_start, feature_level, streams,"
    " positions, fold_versions, state_digests)"
    " values ($1::text, pg_catalog.clock_timestamp(), pg_catalog.pg_postmaster_start_time(),"
    " $2::int4, $3::int4[], $4::int8[], $5::int4[], $6::int8[])"
    " on conflict (replica) do update set at = excluded.at, server_start = excluded.server_start,"
    " feature_level = excluded.feature_level, streams = excluded.streams,"
    " positions = excluded.positions, fold_versions = excluded.fold_versions,"
    " state_digests = excluded.state_digests returning h.at, pg_catalog.transaction_timestamp()"};

// A row that somebody else removes or writes at this moment is left to them. A time that lies
// ahead is from a server whose clock was ahead of this one's.
const Statement& kOldSweepSql = *new Statement{
    "",
    "delete from halo_heartbeat where replica in (select d.replica from halo_heartbeat d"
    " where d.at not between pg_catalog.clock_timestamp() - '1 minute'::interval"
    " and pg_catalog.clock_timestamp() + '1 minute'::interval for update skip locked)"};

// halo_heartbeat has only the columns before kBeatHistories.
enum BeatColumn {
  kBeatClock,
  kBeatReplica,
  kBeatAt,
  kBeatLevel,
  kBeatStreams,
  kBeatPositions,
  kBeatFolds,
  kBeatStates,
  kBeatHistories,
  kBeatVersion,
  kBeatHost,
  kBeatLeases,
};

const Statement& kOldReadSql = *new Statement{"", R"sql(select clock_timestamp(), replica, at,
  feature_level, streams, positions, fold_versions, state_digests
from halo_heartbeat where at >= clock_timestamp() - interval '1 minute')sql"};

const Statement& kNewBeatSql = *new Statement{"", R"sql(insert into halo_beats (at, replica,
  feature_level, streams, positions, fold_versions, state_digests,
  history_digests, version, host, leases, ordinal)
values (clock_timestamp(), $1::text, $2::int4, $3::int4[], $4::int8[], $5::int4[], $6::int8[],
  $7::int8[], $8::text, $9::text, $10::text[], $11::int8)
returning at, transaction_timestamp())sql"};

// The newest heartbeat has swept what was a minute older than itself, so this one begins $1
// microseconds before it, and never walks the dead rows further back. Rows that lie ahead are from
// before the clock was set back.
const Statement& kNewSweepSql = *new Statement{"", R"sql(delete from halo_beats where ctid = any(
  array(select ctid from halo_beats
    where at >= (select at from halo_beats order by at desc limit 1)
        - $1::int8 * interval '1 microsecond'
      and at < statement_timestamp() - interval '1 minute' for update skip locked) ||
  array(select ctid from halo_beats
    where at > statement_timestamp() + interval '1 minute' for update skip locked)))sql"};
// The second minute covers rows that were locked, or committed late.
constexpr Duration kSweptRange = 2 * kPresenceTime;

const Statement& kNewReadSql = *new Statement{"", R"sql(select clock_timestamp(), replica, at,
  feature_level, streams, positions, fold_versions, state_digests,
  history_digests, version, host, leases
from halo_beats where ctid = any(array(
  select distinct on (replica) ctid from halo_beats
  where at between statement_timestamp() - interval '1 minute'
    and statement_timestamp() + interval '1 minute'
  order by replica, ordinal desc, at desc)))sql"};

// In halo_heartbeat the history of a stream is an element of its own, with the negated number of
// the stream and the row's digest.
std::vector<FoldedStream> WithHistories(const std::vector<FoldedStream>& streams) {
  std::vector<FoldedStream> elements = streams;
  for (const FoldedStream& stream : streams) {
    if (stream.history != Digest::kEmpty) {
      elements.push_back({StreamId{0U - static_cast<std::uint32_t>(stream.stream)}, stream.position,
                          stream.fold_version, Raw(stream.history)});
    }
  }
  return elements;
}

void TakeHistories(std::vector<FoldedStream>& elements) {
  const auto histories = std::ranges::stable_partition(elements, [](const FoldedStream& element) {
    return static_cast<std::int32_t>(element.stream) > 0;
  });
  for (const FoldedStream& history : histories) {
    const auto stream = std::ranges::find(
        elements, StreamId{0U - static_cast<std::uint32_t>(history.stream)}, &FoldedStream::stream);
    if (stream != elements.end()) {
      stream->history = Digest{history.state_digest};
    }
  }
  elements.erase(histories.begin(), histories.end());
}

Params BeatParams(const Replica& self, const std::vector<FoldedStream>& elements) {
  const std::size_t size = elements.size();
  ArrayParam streams(kInt4Oid, size), positions(kInt8Oid, size), folds(kInt4Oid, size),
      digests(kInt8Oid, size);
  for (const FoldedStream& stream : elements) {
    streams.AddInt32(static_cast<std::int32_t>(stream.stream));
    positions.AddInt64(static_cast<std::int64_t>(Raw(stream.position)));
    folds.AddInt32(static_cast<std::int32_t>(stream.fold_version));
    digests.AddInt64(static_cast<std::int64_t>(stream.state_digest));
  }
  Params params;
  params.Text(self.name).Int32(static_cast<std::int32_t>(self.feature_level));
  params.Array(std::move(streams)).Array(std::move(positions)).Array(std::move(folds));
  params.Array(std::move(digests));
  return params;
}

// A byte that the database's encoding refuses would fail every heartbeat.
std::string AsPrintableAscii(std::string text) {
  std::ranges::replace_if(text, [](char c) { return c < ' ' || c > '~'; }, '?');
  return text;
}

std::vector<FoldedStream> FoldedStreamsAt(BeatTable table, const Result& rows, int row) {
  const auto streams = rows.Elements(row, kBeatStreams);
  const auto positions = rows.Elements(row, kBeatPositions);
  const auto folds = rows.Elements(row, kBeatFolds);
  const auto states = rows.Elements(row, kBeatStates);
  const auto histories = table == BeatTable::kNew ? rows.Elements(row, kBeatHistories)
                                                  : std::vector<std::string_view>();
  const auto narrow = [](const auto& array, std::size_t i) {
    return static_cast<std::uint32_t>(i < array.size() ? WireInt32(array[i].data()) : 0);
  };
  const auto wide = [](const auto& array, std::size_t i) {
    return static_cast<std::uint64_t>(i < array.size() ? WireInt64(array[i].data()) : 0);
  };
  std::vector<FoldedStream> folded(streams.size());
  for (std::size_t i = 0; i < folded.size(); ++i) {
    folded[i] = {StreamId{narrow(streams, i)}, Position{wide(positions, i)}, narrow(folds, i),
                 wide(states, i), Digest{wide(histories, i)}};
  }
  return folded;
}

}  // namespace

Step SweepBeats(BeatTable table) {
  if (table == BeatTable::kOld) {
    return {kOldSweepSql, {}};
  }
  const Duration range = GUARD("postgres.beats-range", false) ? std::chrono::days(1) : kSweptRange;
  return {kNewSweepSql, Params().Micros(range)};
}

Step WriteBeat(BeatTable table, const Replica& self) {
  if (table == BeatTable::kOld) {
    std::vector<FoldedStream> elements = WithHistories(self.streams);
    AppendNoteOf(self, elements);
    return {kOldBeatSql, BeatParams(self, elements)};
  }
  ArrayParam histories(kInt8Oid, self.streams.size());
  for (const FoldedStream& stream : self.streams) {
    histories.AddInt64(Signed(Raw(stream.history)));
  }
  ArrayParam leases(kTextOid, self.leases.size());
  for (const std::string& lease : self.leases) {
    leases.AddBytes(lease);
  }
  Params params = BeatParams(self, self.streams);
  params.Array(std::move(histories)).Text(AsPrintableAscii(self.version));
  params.Text(AsPrintableAscii(self.host)).Array(std::move(leases));
  params.Int64(GUARD("postgres.beats-order", false) ? 0 : SystemClock().SinceBoot().count());
  return {kNewBeatSql, std::move(params)};
}

Step ReadBeats(BeatTable table) {
  return {table == BeatTable::kOld ? kOldReadSql : kNewReadSql, {}};
}

void AddToPulse(BeatTable table, const Result& rows, Pulse& pulse) {
  for (int row = 0; row < rows.rows(); ++row) {
    pulse.now = rows.Time(row, kBeatClock);
    Replica replica{std::string(rows.Bytes(row, kBeatReplica)), rows.Time(row, kBeatAt),
                    static_cast<std::uint32_t>(rows.Int32(row, kBeatLevel)),
                    FoldedStreamsAt(table, rows, row)};
    if (table == BeatTable::kOld) {
      TakeHistories(replica.streams);
      TakeNote(replica);
    } else {
      replica.version = rows.Bytes(row, kBeatVersion);
      replica.host = rows.Bytes(row, kBeatHost);
      const std::vector<std::string_view> leases = rows.Elements(row, kBeatLeases);
      replica.leases.assign(leases.begin(), leases.end());
    }
    std::erase_if(pulse.replicas, [&](const Replica& known) { return known.name == replica.name; });
    pulse.replicas.push_back(std::move(replica));
  }
  std::ranges::sort(pulse.replicas, {}, &Replica::name);
}

std::string RecentReplicasSql(const std::string& quoted_schema, SchemaState schema, int seconds) {
  const auto from = [&](const char* table) {
    return absl::StrFormat("select replica from %s.%s where at > now() - interval '%d seconds'",
                           quoted_schema, table, seconds);
  };
  return from("halo_heartbeat") + (schema.has_beats ? " union " + from("halo_beats") : "");
}

}  // namespace engine::inline halo::postgres
