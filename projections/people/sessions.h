// SessionRevocations: when each user's sessions were ended.
//
// Sessions themselves are cookies, and the store has none of them. All ids here are canonical.

#pragma once

#include "projections/keyed/drafts.h"
#include "schemas/session_generated.h"
#include "schemas/streams.h"

namespace projections {

// The revocation of an erased user has this prefix and the hash of the id in the place of the id.
// No canonical id has a capital letter.
inline constexpr std::string_view kErasedPrefix = "Erased:";
std::string ErasedKey(std::string_view user);

// A revocation by this actor is a deprovisioning, which also ends devices and requests.
inline constexpr char kScimActor[] = "scim";

struct SessionRevocationTable : TableSpec<schemas::SessionRevocation> {
  static std::string_view KeyOf(const State& state) { return schemas::Text(state.user()); }
};
struct SessionRevocationStream : RemovableStream<SessionRevocationTable> {
  static constexpr std::string_view kNoun = "user";
};

// Both are zero for a user whose sessions were never ended.
struct SessionEpoch {
  std::uint64_t generation = 0;
  std::int64_t nanos = 0;

  // Returns the time, in nanoseconds, that a login at `now` carries. Its whole second is after
  // the epoch, because delegated credentials keep only seconds.
  std::int64_t LoginTime(engine::Timestamp now) const;
  // Returns `nanos` after a revocation at `now`. It is a minute ahead, and covers every LoginTime
  // so far.
  std::int64_t NextNanos(engine::Timestamp now) const;
};

struct SessionRevocations final : KeyedImage<SessionRevocationStream> {
  static constexpr engine::StreamId kStream = schemas::kSessionRevocationsStream;
  static constexpr engine::Freshness kNeeds = engine::Freshness::kProven;

  // Returns the later of the user's own revocation and that of an erasure.
  SessionEpoch Of(std::string_view user) const;
  // Returns `nanos` of the user's last deprovisioning, if there was one.
  std::optional<std::int64_t> DeprovisionedEpochOf(std::string_view user) const;

  bool HasErasures() const;
  // Returns null unless the user was erased at some time.
  const schemas::SessionRevocation* ErasureOf(std::string_view user) const;
  std::vector<const schemas::SessionRevocation*> Erasures() const;
};

// Gives the user a new generation and Of(user).NextNanos(context.clock).
engine::RecordDraft DraftSessionsEnd(const SessionRevocations& revocations, std::string_view user,
                                     std::string_view by, const engine::DecideContext& context);
// Does the same under ErasedKey(user).
engine::RecordDraft DraftErasedSessionsEnd(const SessionRevocations& revocations,
                                           std::string_view user, std::string_view by,
                                           const engine::DecideContext& context);

// Returns the epoch of the last deprovisioning up to this record.
std::optional<std::int64_t> DeprovisionedEpochIn(const schemas::SessionRevocation& last);

}  // namespace projections
