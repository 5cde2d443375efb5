// Enrollments: the single-use tokens with which users enroll devices.

#pragma once

#include <string>
#include <vector>

#include "projections/keyed/drafts.h"
#include "projections/keyed/text_index.h"
#include "schemas/fleet_generated.h"
#include "schemas/streams.h"

namespace projections {

using EnrollmentEntry = KeyedEntry<schemas::Enrollment>;

struct EnrollmentTable : TableSpec<schemas::Enrollment> {
  using ByToken = TextIndex<State, &State::token_hash>;
  using Orders = std::tuple<ByRecordKey<Entry>, ByToken>;
  static std::string_view KeyOf(const State& state) { return schemas::Text(state.id()); }
};
struct EnrollmentStream : RemovableStream<EnrollmentTable> {
  static constexpr std::string_view kNoun = "enrollment";
};

struct Enrollments final : KeyedImage<EnrollmentStream> {
  static constexpr engine::StreamId kStream = schemas::kEnrollmentsStream;
  static constexpr engine::Freshness kNeeds = engine::Freshness::kProven;

  // Returns null if the token is unknown or was used. It may have expired.
  const EnrollmentEntry* Unused(std::string_view token_hash) const;
};

struct NewEnrollment {
  std::string id;
  std::string user;
  std::vector<std::string> groups;
  std::string token_hash;
  engine::Timestamp expires_at;
};
engine::RecordDraft DraftEnrollment(const NewEnrollment& enrollment, engine::Footprint& footprint);

// Marks the token as used.
engine::RecordDraft DraftUse(const EnrollmentEntry& entry, engine::Footprint& footprint);

}  // namespace projections
