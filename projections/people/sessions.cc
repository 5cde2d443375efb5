#include "projections/people/sessions.h"

#include <algorithm>

namespace projections {
namespace {

constexpr std::int64_t kSessionSecond = 1'000'000'000;

}  // namespace

std::int64_t SessionEpoch::LoginTime(engine::Timestamp now) const {
  return std::max(now.micros * 1000, (nanos / kSessionSecond + 1) * kSessionSecond);
}

SessionEpoch SessionEpoch::Next(engine::Timestamp now) const {
  return {generation + 1, std::max(now.micros * 1000 + 60 * kSessionSecond, LoginTime(now))};
}

SessionEpoch SessionRevocations::Of(std::string_view user) const {
  const auto* entry = Lookup<SessionRevocationTable>(user);
  return entry == nullptr ? SessionEpoch()
                          : SessionEpoch{entry->table().generation(), entry->table().epoch()};
}

engine::RecordDraft DraftSessionsEnd(const SessionRevocations& revocations, std::string_view user,
                                     std::string_view by, const engine::DecideContext& context) {
  const SessionEpoch next = revocations.Of(user).Next(context.clock);
  flatbuffers::FlatBufferBuilder body;
  const auto id = body.CreateString(user);
  const auto table = schemas::CreateSessionRevocation(body, id, next.generation, next.nanos,
                                                      context.clock.micros, body.CreateString(by));
  return DraftPut(SessionRevocations::kStream, user,
                  PositionOf(revocations.Lookup<SessionRevocationTable>(user)),
                  schemas::Encode(body, table), context.footprint);
}

}  // namespace projections
