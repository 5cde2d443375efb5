#include "projections/people/sessions.h"

#include <algorithm>

#include "engine/base/guard.h"
#include "engine/base/random.h"
#include "engine/base/sha256.h"

namespace projections {
namespace {

constexpr std::int64_t kSessionSecond = 1'000'000'000;

// A count would repeat after a restore, and revive the cookies that carry it. The number is above
// all that older releases have counted, and exact as a double.
std::uint64_t NewGeneration() {
  constexpr std::uint64_t kLeast = std::uint64_t{1} << 51;
  return kLeast + engine::SystemRandom().Below(kLeast);
}

engine::RecordDraft DraftEpochAfter(const SessionEpoch& last, const SessionRevocations& revocations,
                                    std::string_view key, std::string_view by,
                                    const engine::DecideContext& context) {
  const SessionEpoch next{NewGeneration(), last.NextNanos(context.clock)};
  flatbuffers::FlatBufferBuilder body;
  const auto id = body.CreateString(key);
  const auto table = schemas::CreateSessionRevocation(body, id, next.generation, next.nanos,
                                                      context.clock.micros, body.CreateString(by),
                                                      revocations.DeprovisionedEpochOf(key));
  return DraftPut(SessionRevocations::kStream, key,
                  PositionOf(revocations.Lookup<SessionRevocationTable>(key)),
                  schemas::Encode(body, table), context.footprint);
}

}  // namespace

std::int64_t SessionEpoch::LoginTime(engine::Timestamp now) const {
  return std::max(now.micros * 1000, (nanos / kSessionSecond + 1) * kSessionSecond);
}

std::int64_t SessionEpoch::NextNanos(engine::Timestamp now) const {
  return std::max(now.micros * 1000 + 60 * kSessionSecond, LoginTime(now));
}

std::string ErasedKey(std::string_view user) {
  return std::string(kErasedPrefix) +
         engine::ToHex(engine::Sha256Of(std::string("halo erased user ").append(user)));
}

SessionEpoch SessionRevocations::Of(std::string_view user) const {
  const auto* own = Lookup<SessionRevocationTable>(user);
  const auto* last = own == nullptr ? nullptr : &own->table();
  const auto* erased = ErasureOf(user);
  if (GUARD_AGAINST("erasure.sessions",
                    erased != nullptr && (last == nullptr || last->epoch() <= erased->epoch()))) {
    last = erased;
  }
  return last == nullptr ? SessionEpoch() : SessionEpoch{last->generation(), last->epoch()};
}

std::optional<std::int64_t> SessionRevocations::DeprovisionedEpochOf(std::string_view user) const {
  const auto* entry = Lookup<SessionRevocationTable>(user);
  return entry == nullptr ? std::nullopt : DeprovisionedEpochIn(entry->table());
}

std::optional<std::int64_t> DeprovisionedEpochIn(const schemas::SessionRevocation& last) {
  return schemas::Text(last.by()) == kScimActor ? last.epoch() : last.deprovisioned_epoch();
}

bool SessionRevocations::HasErasures() const {
  const auto& rows = tree<ByRecordKey<SessionRevocationTable::Entry>>();
  const auto first = rows.LowerBound(kErasedPrefix);
  return first != rows.end() && first->key.starts_with(kErasedPrefix);
}

const schemas::SessionRevocation* SessionRevocations::ErasureOf(std::string_view user) const {
  const auto* entry = HasErasures() ? Lookup<SessionRevocationTable>(ErasedKey(user)) : nullptr;
  return entry == nullptr ? nullptr : &entry->table();
}

std::vector<const schemas::SessionRevocation*> SessionRevocations::Erasures() const {
  const auto& rows = tree<ByRecordKey<SessionRevocationTable::Entry>>();
  std::vector<const schemas::SessionRevocation*> found;
  for (auto row = rows.LowerBound(kErasedPrefix);
       row != rows.end() && row->key.starts_with(kErasedPrefix); ++row) {
    found.push_back(&row->entry->table());
  }
  return found;
}

engine::RecordDraft DraftSessionsEnd(const SessionRevocations& revocations, std::string_view user,
                                     std::string_view by, const engine::DecideContext& context) {
  return DraftEpochAfter(revocations.Of(user), revocations, user, by, context);
}

engine::RecordDraft DraftErasedSessionsEnd(const SessionRevocations& revocations,
                                           std::string_view user, std::string_view by,
                                           const engine::DecideContext& context) {
  // Whoever asks about the user notes the plain key.
  context.footprint.Read(FactOf(SessionRevocations::kStream, user));
  context.footprint.Write(FactOf(SessionRevocations::kStream, user));
  return DraftEpochAfter(revocations.Of(user), revocations, ErasedKey(user), by, context);
}

}  // namespace projections
