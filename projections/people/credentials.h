// The stream `credentials`.

#pragma once

#include "projections/keyed/drafts.h"
#include "schemas/credential_generated.h"
#include "schemas/streams.h"

namespace projections {

struct CredentialRevocationTable : TableSpec<schemas::CredentialRevocation> {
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
  static constexpr engine::Freshness kNeeds = engine::Freshness::kLatest;
};

}  // namespace projections
