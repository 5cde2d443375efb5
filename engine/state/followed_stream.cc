#include "engine/state/followed_stream.h"

#include <algorithm>

#include <absl/strings/str_format.h>

#include "engine/backend/row_damage.h"
#include "engine/backend/stream_check.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_message.h"

namespace engine::inline libhalo {

std::vector<FollowedStream> FollowedStream::Of(
    std::vector<std::unique_ptr<Projection>> projections) {
  std::vector<FollowedStream> streams;
  for (std::unique_ptr<Projection>& projection : projections) {
    FollowedStream& followed = streams.emplace_back();
    followed.name = std::to_string(Raw(projection->stream()));
    followed.cursor.stream = projection->stream();
    followed.fold_version = projection->fold_version();
    followed.projection = std::move(projection);
  }
  std::ranges::sort(streams, {}, [](const FollowedStream& one) { return one.cursor.stream; });
  return streams;
}

bool FollowedStream::Fold(const Record& record, FloorProof* floor) {
  if (!IsRead()) {
    return false;
  }
  // A late answer brings rows that have come another way. The newest of them can be compared.
  const bool known = !GUARD("follower.each-once", record.position > cursor.position);
  if (known && (record.position != cursor.position || record.digest == cursor.digest)) {
    return false;
  }
  absl::Status verdict = known ? Damage(record, "another row is known at this position")
                               : StreamCheck(cursor, tx, at).Take(record, floor);
  if (verdict.ok()) {
    verdict = projection->Apply(record);
  }
  changed = true;
  if (!verdict.ok()) {
    Stop(WithDamagedPosition(DamagedPositionOf(verdict).value_or(record.position), verdict));
    return false;
  }
  cursor.position = record.position;
  cursor.digest = record.digest;
  tx = record.tx;
  at = record.at;
  if (during_backfill) {
    during_backfill->push_back(record);
  }
  return true;
}

void FollowedStream::Stop(const absl::Status& why) {
  changed = true;
  rebuilding = Rebuilding::kNo;
  if (GUARD_AGAINST("disk.no-damage", absl::IsUnavailable(why))) {
    health = absl::UnavailableError("stream " + name + " waits for a repair: " + MessageOf(why));
    return Log(Severity::kError, "stream paused", {{"stream", name}, {"reason", MessageOf(why)}});
  }
  // Below a floor, the damaged row need not be the one after the cursor.
  const Position damaged = DamagedPositionOf(why).value_or(Next(cursor.position));
  health =
      WithDamagedPosition(damaged, absl::DataLossError(absl::StrFormat(
                                       "stream %d is stopped after position %d: %s",
                                       Raw(cursor.stream), Raw(cursor.position), MessageOf(why))));
  if (logs_stop) {
    Log(Severity::kError, "stream stopped",
        {{"stream", name}, {"position", Raw(damaged)}, {"reason", MessageOf(why)}});
  }
}

void FollowedStream::Clear() {
  projection->Reset();
  cursor = {.stream = cursor.stream};
  tx = Tx::kBeforeFirst;
  at = {};
  changed = true;
  has_skipped_rows = false;
  is_partial = false;
  backfill.reset();
}

FollowedStream* FindFollowed(std::vector<FollowedStream>& streams, StreamId stream) {
  const auto found = std::ranges::find(
      streams, stream, [](const FollowedStream& followed) { return followed.cursor.stream; });
  return found == streams.end() ? nullptr : &*found;
}

}  // namespace engine::inline libhalo
