#include "projections/people/credentials.h"

#include "engine/base/guard.h"
#include "projections/id_stem.h"

namespace projections {
namespace {

using RevocationOrder = ByRecordKey<CredentialRevocationTable::Entry>;

bool HasRoomForRevocation(const Credentials& credentials, const engine::DecideContext& context) {
  context.footprint.ReadPrefix(FactOf(Credentials::kStream, "revoked/"));
  return credentials.tree<RevocationOrder>().size() < kMaxLiveRevocations ||
         credentials.AllLive(context.clock).size() < kMaxLiveRevocations;
}

}  // namespace

Revocation Revocation::From(const schemas::CredentialRevocation& stored) {
  return {stored.key()->str(),
          {stored.epoch()},
          {stored.at()},
          stored.by()->str(),
          stored.reason()->str()};
}

engine::Timestamp Revocation::Expiry() const {
  // A credential lives for an hour at most, and a gateway's clock may be a minute behind.
  constexpr std::chrono::microseconds kLife = std::chrono::minutes(61);
  return {std::max(epoch, at).micros + kLife.count()};
}

std::string CredentialRevocationTable::KeyStem(const State& state) {
  return StemOfId(KeyOf(state));
}

const schemas::CredentialRevocation* Credentials::FindLive(std::string_view key,
                                                           engine::Timestamp now) const {
  const auto* entry = Lookup<CredentialRevocationTable>(key);
  return entry != nullptr && entry->table().expires_at() > now.micros ? &entry->table() : nullptr;
}

std::vector<const schemas::CredentialRevocation*> Credentials::LiveLike(
    std::string_view key, engine::Timestamp now) const {
  std::vector<const schemas::CredentialRevocation*> live;
  for (const auto* entry : CredentialRevocationTable::ByStem::Find(*this, StemOfId(key))) {
    if (entry->table().expires_at() > now.micros) {
      live.push_back(&entry->table());
    }
  }
  return live;
}

std::vector<const schemas::CredentialRevocation*> Credentials::AllLive(
    engine::Timestamp now) const {
  std::vector<const schemas::CredentialRevocation*> live;
  for (const auto& [key, entry] : tree<RevocationOrder>()) {
    if (entry->table().expires_at() > now.micros) {
      live.push_back(&entry->table());
    }
  }
  return live;
}

std::optional<engine::RecordDraft> DraftCredentialRevocation(const Credentials& credentials,
                                                             Revocation& revocation,
                                                             const engine::DecideContext& context) {
  const auto* stored = credentials.FindLive(revocation.key, context.clock);
  if (stored == nullptr && !GUARD("revocation.limit", HasRoomForRevocation(credentials, context))) {
    return std::nullopt;
  }
  if (stored != nullptr &&
      !GUARD("revocation.forward", stored->expires_at() <= revocation.Expiry().micros)) {
    revocation = Revocation::From(*stored);
  }
  flatbuffers::FlatBufferBuilder body;
  const auto key = body.CreateString(revocation.key);
  const auto by = body.CreateString(revocation.by);
  const auto table = schemas::CreateCredentialRevocation(
      body, key, revocation.Expiry().micros, revocation.epoch.micros, revocation.at.micros, by,
      body.CreateString(revocation.reason));
  return DraftPut(Credentials::kStream, revocation.key,
                  PositionOf(credentials.Lookup<CredentialRevocationTable>(revocation.key)),
                  schemas::Encode(body, table), context.footprint);
}

std::optional<engine::RecordDraft> DraftUsedToken(const Credentials& credentials,
                                                  const std::string& hash,
                                                  engine::Timestamp keep_until,
                                                  const engine::DecideContext& context) {
  const std::string key = "used/" + hash;
  const auto* entry = credentials.Lookup<UsedTokenTable>(key);
  if (!GUARD("exchange.once",
             entry == nullptr || entry->table().expires_at() < context.clock.micros)) {
    return std::nullopt;
  }
  flatbuffers::FlatBufferBuilder body;
  const auto table = schemas::CreateUsedToken(body, body.CreateString(key), keep_until.micros);
  return DraftPut(Credentials::kStream, key, PositionOf(entry), schemas::Encode(body, table),
                  context.footprint);
}

}  // namespace projections
