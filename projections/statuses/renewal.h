// Renewals store only the times of reports and conditions that have not changed otherwise.
//
// A renewal stands for records that differ from stored ones in the bytes of those times alone.
// Pure functions; thread-safe, never block.

#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "engine/backend/journal.h"
#include "engine/write/command.h"
#include "projections/statuses/image.h"

namespace projections {

// Once the shared renewal has so many reports, it takes only those that move the conditions'
// times. Each other report gets a renewal of its own.
inline constexpr std::size_t kSharedRenewalReports = 8;

// Whether the row is a renewal, and not the tombstone of one.
inline bool IsRenewal(const engine::Record& row) {
  return row.stream == StatusesImage::kStream && (row.flags & engine::kTombstone) == 0 &&
         StatusKey(row.key).is_renewal;
}

std::vector<std::int64_t> UpdatedTimesOf(const schemas::ResourceStatus& status);

// These return a copy with other times, or an empty payload if the record has no place for them.
// REQUIRES: the payload is a verified record of that type.
engine::Payload WithReportTime(const engine::Payload& report, std::int64_t time);
engine::Payload WithUpdatedTimes(const engine::Payload& conditions,
                                 std::span<const std::int64_t> times);

// Replaces the drafts that change only times by one renewal. REQUIRES: `drafts` are a report and
// perhaps its resource's conditions, and the caller has noted their fact (facts.h).
void RenewRepeated(const StatusesImage& image, std::vector<engine::RecordDraft>& drafts);

}  // namespace projections
