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
  // Records have the user's id only as it was given. This returns its ASCII letters, in lower case,
  // and its digits, on which all spellings of one id agree.
  static std::string UserStem(const State& state);
  using ByUser = TextIndex<State, &UserStem>;
  using Orders = std::tuple<ByRecordKey<Entry>, ByToken, ByUser>;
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
  // Returns the unused tokens of the user and of similar ids. The caller must compare the ids.
  std::vector<const EnrollmentEntry*> UnusedOfUsersLike(std::string_view user) const;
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
