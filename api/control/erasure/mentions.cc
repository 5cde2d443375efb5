#include "api/control/erasure/mentions.h"

#include <algorithm>

#include "engine/backend/floor_scan.h"
#include "engine/backend/row_damage.h"
#include "engine/backend/stream_walk.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "projections/devices/reports.h"
#include "schemas/streams.h"

namespace api {
namespace {

constexpr int kRowsInMentionPage = 2000;
constexpr std::chrono::seconds kMentionPageTime(10);
constexpr std::chrono::minutes kMentionFloorTime(10);

}  // namespace

MentionScan::MentionScan(engine::Journal& journal, const ErasureSubject& subject)
    : journal_(journal), subject_(subject) {
  for (const engine::StreamSpec& spec : journal.catalogue()) {
    streams_[spec.id] = {};
  }
}

absl::Status MentionScan::Advance(const std::function<absl::Status()>& go_on) {
  ASSIGN_OR_RETURN(const auto tails, journal_.Tails(engine::Deadline::After(kMentionPageTime)));
  for (const engine::StreamTail& tail : tails) {
    StreamMentions& mentions = streams_[tail.stream];
    if (mentions.read.position < tail.floor.position) {
      RETURN_IF_ERROR(go_on());
      RETURN_IF_ERROR(engine::WithStreamName(
          journal_.catalogue(),
          engine::ProveFloor(journal_, tail.stream, engine::Deadline::After(kMentionFloorTime))));
    }
    engine::StreamWalk walk(journal_, {.stream = tail.stream,
                                       .after = {mentions.read.position, mentions.read.digest},
                                       .last = {tail.position, tail.digest},
                                       .passes_gap = engine::AnyGap,
                                       .page_rows = kRowsInMentionPage});
    while (true) {
      RETURN_IF_ERROR(walk.needs_page() ? go_on() : absl::OkStatus());
      const auto row = walk.Next(engine::Deadline::After(kMentionPageTime));
      if (!row.ok()) {
        return engine::WithStreamName(journal_.catalogue(), row.status());
      }
      if (*row == nullptr) {
        break;
      }
      Take(**row, mentions);
      mentions.read = walk.cursor();
    }
  }
  return absl::OkStatus();
}

// A record repeats its key, so the payload is enough.
void MentionScan::Take(const engine::Record& row, StreamMentions& mentions) {
  const bool replaces = mentions.live.erase(row.key) > 0;
  const bool names = subject_.IsMentionedIn(row.payload.view());
  if (!replaces && !names) {
    return;
  }
  const bool is_tombstone = (row.flags & engine::kTombstone) != 0;
  const bool is_live = names && !row.key.empty() && !is_tombstone;
  if (is_live) {
    mentions.live[row.key] = row.stream == schemas::kReportsStream && IsOwnReport(row);
  }
  if (replaces || !is_live) {
    mentions.past += (replaces ? 1 : 0) + (names && !is_live ? 1 : 0);
    mentions.past_until = row.position;
  }
  // No stored response comes from a notification, or from the tombstones of an erasure.
  const bool is_unanswered = row.stream == schemas::kControllerStateStream ||
                             (is_tombstone && schemas::IsErasedFrom(row.stream));
  if (GUARD("erasure.keeps-responses", !is_unanswered)) {
    last_change_ = std::max(last_change_.value_or(row.at), row.at);
  }
}

// Another person's device may have the subject's name for its host.
bool MentionScan::IsOwnReport(const engine::Record& row) const {
  const auto report = schemas::DecodeAs<schemas::HostReport>(row.payload);
  return report.ok() && (subject_.Is(schemas::Text((*report)->user())) ||
                         (!row.key.starts_with(projections::kDeviceHostPrefix) &&
                          subject_.Is(schemas::Text((*report)->hostname()))));
}

}  // namespace api
