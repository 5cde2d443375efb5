// Credentials: revocations of the credentials of workloads and agents, and used CI tokens.

#pragma once

#include "projections/keyed/drafts.h"
#include "projections/keyed/text_index.h"
#include "schemas/credential_generated.h"
#include "schemas/streams.h"

namespace projections {

// The key of a revocation is one of these, followed by the jti or the subject.
inline constexpr char kRevokedJti[] = "revoked/jti/";
inline constexpr char kRevokedSubject[] = "revoked/subject/";
inline constexpr std::size_t kMaxLiveRevocations = 10'000;

struct Revocation {
  std::string key;
  engine::Timestamp epoch;  // It is zero for a jti.
  engine::Timestamp at;
  std::string by;
  std::string reason;

  static Revocation From(const schemas::CredentialRevocation& stored);
  // By this time every credential that it matches has expired.
  engine::Timestamp Expiry() const;
};

struct CredentialRevocationTable : TableSpec<schemas::CredentialRevocation> {
  static std::string KeyStem(const State& state);
  using ByStem = TextIndex<State, &KeyStem>;
  using Orders = std::tuple<ByRecordKey<Entry>, ByStem>;
  static std::string_view KeyOf(const State& state) { return schemas::Text(state.key()); }
};
struct UsedTokenTable : TableSpec<schemas::UsedToken> {
  static std::string_view KeyOf(const State& state) { return schemas::Text(state.key()); }
};
struct CredentialStream : RemovableStream<CredentialRevocationTable, UsedTokenTable> {
  static constexpr std::string_view kNoun = "credential";
};

struct Credentials final : KeyedImage<CredentialStream> {
  static constexpr engine::StreamId kStream = schemas::kCredentialsStream;
  static constexpr engine::Freshness kNeeds = engine::Freshness::kProven;

  // Returns null if there is no such revocation, or if it has lapsed.
  const schemas::CredentialRevocation* FindLive(std::string_view key, engine::Timestamp now) const;
  // Returns those of this key, of its other spellings and of similar keys. The caller must compare.
  std::vector<const schemas::CredentialRevocation*> LiveLike(std::string_view key,
                                                             engine::Timestamp now) const;
  // Returns them in the order of their keys.
  std::vector<const schemas::CredentialRevocation*> AllLive(engine::Timestamp now) const;
};

// Replaces `revocation` by the stored one if that is later. Returns nothing if the revocation is
// new and kMaxLiveRevocations are live.
std::optional<engine::RecordDraft> DraftCredentialRevocation(const Credentials& credentials,
                                                             Revocation& revocation,
                                                             const engine::DecideContext& context);

// Returns nothing if the token is used already.
std::optional<engine::RecordDraft> DraftUsedToken(const Credentials& credentials,
                                                  const std::string& hash,
                                                  engine::Timestamp keep_until,
                                                  const engine::DecideContext& context);

}  // namespace projections
