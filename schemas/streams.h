// The catalogue of streams. Numbers are part of every row's checksum: never change or reuse one.
//
// `retention` is the default; `--retention` changes it (docs/operations.md). The audit and the
// streams without keys are never compacted.
//
// A store inserts the names that it lacks at start; a name with another number is refused.

#pragma once

#include <algorithm>
#include <optional>
#include <vector>

#include "engine/backend/journal.h"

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
inline constexpr engine::StreamId kLineageStream{18};
inline constexpr engine::StreamId kKindsStream{19};

// A field without a default. An initializer that leaves it out does not compile.
template <class T>
struct Required {
  constexpr Required(T v) : value(v) {}  // NOLINT(google-explicit-constructor): rows assign it
  T value;
};

enum class PersonalData {
  kNone,      // No record can name a person.
  kRetained,  // An erasure leaves the records, and reports how many and why.
  kErased,    // An erasure removes the person's records and compacts the stream.
};

struct StreamRow {
  // engine::StreamSpec describes these six.
  engine::StreamId id;
  const char* name;
  bool keyed = false;
  bool chained = false;
  bool fenced = false;
  engine::Duration retention = engine::Duration::zero();

  Required<PersonalData> personal_data;
  // Whether a record can take access away. After a loss of history such a stream is withheld until
  // its denials are committed again (docs/lost-writes.md).
  Required<bool> holds_denials;
  Required<bool> mirrored;  // Whether the SQL mirror shows it.
};

// Every stream, ascending by number.
inline constexpr StreamRow kStreamRows[] = {
    {.id = kAuditStream,
     .name = "audit",
     .keyed = false,
     .chained = true,
     .personal_data = PersonalData::kRetained,
     .holds_denials = false,
     .mirrored = true},
    {.id = kKillSwitchStream,
     .name = "killswitch",
     .keyed = false,
     .chained = false,
     .personal_data = PersonalData::kRetained,
     .holds_denials = true,
     .mirrored = true},
    {.id = kResourcesStream,
     .name = "resources",
     .keyed = true,
     .chained = false,
     .retention = std::chrono::hours(24) * 30,
     .personal_data = PersonalData::kRetained,
     .holds_denials = false,
     .mirrored = true},
    {.id = kControllerStateStream,
     .name = "controller-state",
     .keyed = true,
     .fenced = true,
     .retention = std::chrono::hours(24) * 30,
     .personal_data = PersonalData::kErased,
     .holds_denials = false,
     .mirrored = false},
    {.id = kDocumentsStream,
     .name = "documents",
     .keyed = true,
     .fenced = true,
     .retention = std::chrono::hours(24) * 30,
     .personal_data = PersonalData::kRetained,
     .holds_denials = true,
     .mirrored = false},
    // Adapters report again and again: what they replaced is not worth keeping for long.
    {.id = kStatusesStream,
     .name = "statuses",
     .keyed = true,
     .chained = false,
     .retention = std::chrono::hours(24),
     .personal_data = PersonalData::kRetained,
     .holds_denials = false,
     .mirrored = true},
    {.id = kEnrollmentsStream,
     .name = "enrollments",
     .keyed = true,
     .retention = std::chrono::hours(24),
     .personal_data = PersonalData::kErased,
     .holds_denials = true,
     .mirrored = false},
    {.id = kDevicesStream,
     .name = "devices",
     .keyed = true,
     .retention = std::chrono::hours(24) * 30,
     .personal_data = PersonalData::kErased,
     .holds_denials = true,
     .mirrored = true},
    {.id = kSightingsStream,
     .name = "sightings",
     .keyed = true,
     .retention = std::chrono::hours(1),
     .personal_data = PersonalData::kErased,
     .holds_denials = false,
     .mirrored = true},
    {.id = kReportsStream,
     .name = "reports",
     .keyed = true,
     .retention = std::chrono::hours(1),
     .personal_data = PersonalData::kErased,
     .holds_denials = false,
     .mirrored = false},
    {.id = kAuditDebtsStream,
     .name = "audit-debts",
     .keyed = true,
     .retention = std::chrono::hours(24) * 30,
     .personal_data = PersonalData::kRetained,
     .holds_denials = false,
     .mirrored = false},
    {.id = kSessionRevocationsStream,
     .name = "session-revocations",
     .keyed = true,
     .retention = std::chrono::hours(24) * 30,
     .personal_data = PersonalData::kErased,
     .holds_denials = true,
     .mirrored = false},
    {.id = kCredentialsStream,
     .name = "credentials",
     .keyed = true,
     .retention = std::chrono::hours(24) * 30,
     .personal_data = PersonalData::kErased,
     .holds_denials = true,
     .mirrored = false},
    {.id = kRequestsStream,
     .name = "requests",
     .keyed = true,
     .retention = std::chrono::hours(24) * 30,
     .personal_data = PersonalData::kErased,
     .holds_denials = true,
     .mirrored = true},
    {.id = kEffectsStream,
     .name = "effects",
     .keyed = true,
     .retention = std::chrono::hours(24) * 30,
     .personal_data = PersonalData::kErased,
     .holds_denials = false,
     .mirrored = false},
    {.id = kDirectoryStream,
     .name = "directory",
     .keyed = true,
     .retention = std::chrono::hours(24) * 30,
     .personal_data = PersonalData::kErased,
     .holds_denials = true,
     .mirrored = false},
    // Its records can name people, so those that were applied or dismissed go soon.
    {.id = kRecoveryStream,
     .name = "recovery",
     .keyed = true,
     .retention = std::chrono::hours(1),
     .personal_data = PersonalData::kErased,
     .holds_denials = false,
     .mirrored = false},
    {.id = kLineageStream,
     .name = "lineage",
     .personal_data = PersonalData::kNone,
     .holds_denials = false,
     .mirrored = false},
    {.id = kKindsStream,
     .name = "kinds",
     .keyed = true,
     .retention = std::chrono::hours(24) * 30,
     .personal_data = PersonalData::kRetained,
     .holds_denials = false,
     .mirrored = false},
};

inline engine::Catalogue Streams() {
  engine::Catalogue catalogue;
  for (const StreamRow& row : kStreamRows) {
    catalogue.push_back({.id = row.id,
                         .name = row.name,
                         .keyed = row.keyed,
                         .chained = row.chained,
                         .fenced = row.fenced,
                         .retention = row.retention});
  }
  return catalogue;
}

// Returns nothing for a stream that a later release has added to the store. The predicates below
// are false for such a stream.
constexpr std::optional<StreamRow> FindStream(engine::StreamId stream) {
  for (const StreamRow& row : kStreamRows) {
    if (row.id == stream) {
      return row;
    }
  }
  return std::nullopt;
}

constexpr bool IsErasedFrom(engine::StreamId stream) {
  const auto row = FindStream(stream);
  return row && row->personal_data.value == PersonalData::kErased;
}

constexpr bool RetainsPersonalData(engine::StreamId stream) {
  const auto row = FindStream(stream);
  return row && row->personal_data.value == PersonalData::kRetained;
}

constexpr bool HoldsDenials(engine::StreamId stream) {
  const auto row = FindStream(stream);
  return row && row->holds_denials.value;
}

constexpr bool IsMirrored(engine::StreamId stream) {
  const auto row = FindStream(stream);
  return row && row->mirrored.value;
}

using StreamPredicate = bool (*)(engine::StreamId);

// Returns the matching streams, ascending by number.
inline std::vector<engine::StreamId> StreamsWhere(StreamPredicate matches) {
  std::vector<engine::StreamId> streams;
  for (const StreamRow& row : kStreamRows) {
    if (matches(row.id)) {
      streams.push_back(row.id);
    }
  }
  return streams;
}

// Whether each matching stream is the `stream` of one of `cases`. Code with a case for each stream
// checks this in a static_assert.
constexpr bool CoversStreams(const auto& cases, StreamPredicate matches) {
  for (const StreamRow& row : kStreamRows) {
    const auto is_for_row = [&row](const auto& one) { return one.stream == row.id; };
    if (matches(row.id) && std::ranges::none_of(cases, is_for_row)) {
      return false;
    }
  }
  return true;
}

}  // namespace schemas
