#include "api/control/tokens/subjects.h"

#include "api/identity/user_id.h"
#include "engine/base/guard.h"

namespace api {
namespace {

void KeepLaterRevocation(const schemas::CredentialRevocation* other,
                         const schemas::CredentialRevocation*& kept) {
  if (kept == nullptr || other->epoch() > kept->epoch()) {
    kept = other;
  }
}

}  // namespace

std::string CanonicalRevocationKey(std::string_view key) {
  constexpr std::string_view kPrefix = projections::kRevokedSubject;
  return GUARD("revocation.canonical", !key.starts_with(kPrefix))
             ? std::string(key)
             : std::string(kPrefix) + CanonicalUser(key.substr(kPrefix.size()));
}

const schemas::CredentialRevocation* FindRevokedSubject(const projections::Credentials& credentials,
                                                        std::string_view subject,
                                                        engine::Timestamp now) {
  const std::string key = projections::kRevokedSubject + CanonicalUser(subject);
  const schemas::CredentialRevocation* latest = nullptr;
  for (const auto* stored : credentials.LiveLike(key, now)) {
    if (CanonicalRevocationKey(schemas::Text(stored->key())) == key) {
      KeepLaterRevocation(stored, latest);
    }
  }
  return latest;
}

std::map<std::string, const schemas::CredentialRevocation*> LiveRevocations(
    const projections::Credentials& credentials, engine::Timestamp now) {
  std::map<std::string, const schemas::CredentialRevocation*> live;
  for (const auto* stored : credentials.AllLive(now)) {
    KeepLaterRevocation(stored, live[CanonicalRevocationKey(schemas::Text(stored->key()))]);
  }
  return live;
}

}  // namespace api
