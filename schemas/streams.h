// The catalogue of streams. Numbers are part of every row's checksum: never change or reuse one.
//
// `retention` is the default; `--retention` changes it (docs/operations.md). The audit and the
// streams without keys are never compacted.
//
// A store inserts the names that it lacks at start; a name with another number is refused.

#pragma once

#include "engine/journal.h"

namespace schemas {

inline constexpr engine::StreamId kAuditStream{1};
inline constexpr engine::StreamId kKillSwitchStream{2};
inline constexpr engine::StreamId kResourcesStream{3};
inline constexpr engine::StreamId kControllerStateStream{4};
inline constexpr engine::StreamId kDocumentsStream{5};
inline constexpr engine::StreamId kStatusesStream{6};
inline constexpr engine::StreamId kEnrollmentsStream{7};
inline constexpr engine::StreamId kDevicesStream{8};
inline constexpr engine::StreamId kSightingsStream{9};
inline constexpr engine::StreamId kReportsStream{10};
inline constexpr engine::StreamId kAuditDebtsStream{11};
inline constexpr engine::StreamId kSessionRevocationsStream{12};
inline constexpr engine::StreamId kCredentialsStream{13};
inline constexpr engine::StreamId kRequestsStream{14};
inline constexpr engine::StreamId kEffectsStream{15};
inline constexpr engine::StreamId kDirectoryStream{16};
inline constexpr engine::StreamId kRecoveryStream{17};

// Every stream, ascending by number.
inline engine::Catalogue Streams() {
  return {
      {.id = kAuditStream, .name = "audit", .keyed = false, .chained = true},
      {.id = kKillSwitchStream, .name = "killswitch", .keyed = false, .chained = false},
      {.id = kResourcesStream,
       .name = "resources",
       .keyed = true,
       .chained = false,
       .retention = std::chrono::hours(24) * 30},
      {.id = kControllerStateStream,
       .name = "controller-state",
       .keyed = true,
       .fenced = true,
       .retention = std::chrono::hours(24) * 30},
      {.id = kDocumentsStream,
       .name = "documents",
       .keyed = true,
       .fenced = true,
       .retention = std::chrono::hours(24) * 30},
      // Adapters report again and again: what they replaced is not worth keeping for long.
      {.id = kStatusesStream,
       .name = "statuses",
       .keyed = true,
       .chained = false,
       .retention = std::chrono::hours(24)},
      {.id = kEnrollmentsStream,
       .name = "enrollments",
       .keyed = true,
       .retention = std::chrono::hours(24)},
      {.id = kDevicesStream,
       .name = "devices",
       .keyed = true,
       .retention = std::chrono::hours(24) * 30},
      {.id = kSightingsStream,
       .name = "sightings",
       .keyed = true,
       .retention = std::chrono::hours(1)},
      {.id = kReportsStream, .name = "reports", .keyed = true, .retention = std::chrono::hours(1)},
      {.id = kAuditDebtsStream,
       .name = "audit-debts",
       .keyed = true,
       .retention = std::chrono::hours(24) * 30},
      {.id = kSessionRevocationsStream,
       .name = "session-revocations",
       .keyed = true,
       .retention = std::chrono::hours(24) * 30},
      {.id = kCredentialsStream,
       .name = "credentials",
       .keyed = true,
       .retention = std::chrono::hours(24) * 30},
      {.id = kRequestsStream,
       .name = "requests",
       .keyed = true,
       .retention = std::chrono::hours(24) * 30},
      {.id = kEffectsStream,
       .name = "effects",
       .keyed = true,
       .retention = std::chrono::hours(24) * 30},
      {.id = kDirectoryStream,
       .name = "directory",
       .keyed = true,
       .retention = std::chrono::hours(24) * 30},
      // Its records can name people, so those that were applied or dismissed go soon.
      {.id = kRecoveryStream,
       .name = "recovery",
       .keyed = true,
       .retention = std::chrono::hours(1)},
  };
}

}  // namespace schemas
