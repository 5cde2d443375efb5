#include "projections/people/sessions.h"

#include <algorithm>

#include "engine/base/guard.h"
#include "engine/base/random.h"

namespace projections {
namespace {

constexpr std::int64_t kSessionSecond = 1'000'000'000;

// A count would repeat after a restore, and revive the cookies that carry it. The number is above
// all that older releases have counted, and exact as a double.
std::uint64_t GenerationAfter(std::uint64_t previous) {
  constexpr std::uint64_t kLeast = std::uint64_t{1} << 51;
  return GUARD("session.random-generation", false) ? previous + 1
                                                   : kLeast + engine::SystemRandom().Below(kLeast);
}

}  // namespace

std::int64_t SessionEpoch::LoginTime(engine::Timestamp now) const {
  return std::max(now.micros * 1000, (nanos / kSessionSecond + 1) * kSessionSecond);
}

std::int64_t SessionEpoch::NextNanos(engine::Timestamp now) const {
  return std::max(now.micros * 1000 + 60 * kSessionSecond, LoginTime(now));
}

SessionEpoch SessionRevocations::Of(std::string_view user) const {
  const auto* entry = Lookup<SessionRevocationTable>(user);
  return entry == nullptr ? SessionEpoch()
                          : SessionEpoch{entry->table().generation(), entry->table().epoch()};
}

engine::RecordDraft DraftSessionsEnd(const SessionRevocations& revocations, std::string_view user,
                                     std::string_view by, const engine::DecideContext& context) {
  const SessionEpoch last = revocations.Of(user);
  const SessionEpoch next{GenerationAfter(last.generation), last.NextNanos(context.clock)};
  flatbuffers::FlatBufferBuilder body;
  const auto id = body.CreateString(user);
  const auto table = schemas::CreateSessionRevocation(body, id, next.generation, next.nanos,
                                                      context.clock.micros, body.CreateString(by));
  return DraftPut(SessionRevocations::kStream, user,
                  PositionOf(revocations.Lookup<SessionRevocationTable>(user)),
                  schemas::Encode(body, table), context.footprint);
}

}  // namespace projections
