#include "engine/postgres/sql/beat_rows.h"

#include <algorithm>
#include <utility>

#include <absl/strings/str_format.h>

namespace engine::postgres::inline libhalo {
namespace {

enum BeatColumn {
  kBeatClock,
  kBeatReplica,
  kBeatAt,
  kBeatStreams,
  kBeatPositions,
  kBeatFolds,
  kBeatStates,
  kBeatHistories,
  kBeatVersion,
  kBeatHost,
  kBeatLeases,
  kBeatDeclarations,
};

const Statement& kWriteBeatSql = *new Statement{"halo_write_beat", R"sql(insert into halo_beats
  (at, replica, streams, positions, fold_versions, state_digests, history_digests, version, host,
  leases, declarations, ordinal)
values (clock_timestamp(), $1::text, $2::int4[], $3::int8[], $4::int4[], $5::int8[],
  $6::int8[], $7::text, $8::text, $9::text[], $10::text[], $11::int8)
returning at, transaction_timestamp())sql"};

// The newest heartbeat has swept what was a minute older than itself, so this one begins $1
// microseconds before it, and never walks the dead rows further back. Rows that lie ahead are from
// before the clock was set back.
const Statement& kSweepBeatsSql = *new Statement{"halo_sweep_beats", R"sql(delete from halo_beats
where ctid = any(
  array(select ctid from halo_beats
    where at >= (select at from halo_beats order by at desc limit 1)
        - $1::int8 * interval '1 microsecond'
      and at < statement_timestamp() - interval '1 minute' for update skip locked) ||
  array(select ctid from halo_beats
    where at > statement_timestamp() + interval '1 minute' for update skip locked)))sql"};
// The second minute covers rows that were locked, or committed late.
constexpr Duration kSweptRange = 2 * kPresenceTime;

const Statement& kReadBeatsSql = *new Statement{"halo_read_beats", R"sql(select clock_timestamp(),
  replica, at, streams, positions, fold_versions, state_digests, history_digests, version, host,
  leases, declarations
from halo_beats where ctid = any(array(
  select distinct on (replica) ctid from halo_beats
  where at between statement_timestamp() - interval '1 minute'
    and statement_timestamp() + interval '1 minute'
  order by replica, ordinal desc, at desc)))sql"};

// A byte that the database's encoding refuses would fail every heartbeat.
std::string AsPrintableAscii(std::string text) {
  std::ranges::replace_if(text, [](char c) { return c < ' ' || c > '~'; }, '?');
  return text;
}

ArrayParam ArrayOfTexts(const std::vector<std::string>& texts) {
  ArrayParam array(kTextOid, texts.size());
  for (const std::string& text : texts) {
    array.AddBytes(text);
  }
  return array;
}

std::vector<std::string> TextsAt(const Result& rows, int row, BeatColumn column) {
  const std::vector<std::string_view> texts = rows.Elements(row, column);
  return {texts.begin(), texts.end()};
}

std::vector<FoldedStream> FoldedStreamsAt(const Result& rows, int row) {
  const auto streams = rows.Elements(row, kBeatStreams);
  const auto positions = rows.Elements(row, kBeatPositions);
  const auto folds = rows.Elements(row, kBeatFolds);
  const auto states = rows.Elements(row, kBeatStates);
  const auto histories = rows.Elements(row, kBeatHistories);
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

Step SweepBeats() {
  return {kSweepBeatsSql, Params().Micros(kSweptRange)};
}

Step WriteBeat(const Replica& self) {
  const std::size_t size = self.streams.size();
  ArrayParam streams(kInt4Oid, size), positions(kInt8Oid, size), folds(kInt4Oid, size),
      states(kInt8Oid, size), histories(kInt8Oid, size);
  for (const FoldedStream& stream : self.streams) {
    streams.AddInt32(static_cast<std::int32_t>(stream.stream));
    positions.AddInt64(static_cast<std::int64_t>(Raw(stream.position)));
    folds.AddInt32(static_cast<std::int32_t>(stream.fold_version));
    states.AddInt64(static_cast<std::int64_t>(stream.state_digest));
    histories.AddInt64(Signed(Raw(stream.history)));
  }
  Params params;
  params.Text(self.name).Array(std::move(streams));
  params.Array(std::move(positions)).Array(std::move(folds)).Array(std::move(states));
  params.Array(std::move(histories)).Text(AsPrintableAscii(self.version));
  params.Text(AsPrintableAscii(self.host)).Array(ArrayOfTexts(self.leases));
  params.Array(ArrayOfTexts(self.declarations));
  params.Int64(SystemClock().SinceBoot().count());
  return {kWriteBeatSql, std::move(params)};
}

Step ReadBeats() {
  return {kReadBeatsSql, {}};
}

void AddToPulse(const Result& rows, Pulse& pulse) {
  for (int row = 0; row < rows.rows(); ++row) {
    pulse.now = rows.Time(row, kBeatClock);
    pulse.replicas.push_back({.name = std::string(rows.Bytes(row, kBeatReplica)),
                              .at = rows.Time(row, kBeatAt),
                              .streams = FoldedStreamsAt(rows, row),
                              .version = std::string(rows.Bytes(row, kBeatVersion)),
                              .host = std::string(rows.Bytes(row, kBeatHost)),
                              .leases = TextsAt(rows, row, kBeatLeases),
                              .declarations = TextsAt(rows, row, kBeatDeclarations)});
  }
  std::ranges::sort(pulse.replicas, {}, &Replica::name);
}

std::string RecentReplicasSql(const std::string& quoted_schema, int seconds) {
  return absl::StrFormat(
      "select distinct replica from %s.halo_beats where at > now() - interval '%d seconds'",
      quoted_schema, seconds);
}

}  // namespace engine::postgres::inline libhalo
