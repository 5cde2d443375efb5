// Bearers: says for whom a token stands, whichever kind Halo issued it as.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "api/control/enforcement/memo.h"
#include "api/control/service_tokens/token.h"
#include "api/control/shared/provisioning.h"
#include "api/control/tokens/credential.h"
#include "api/policy/policy.h"
#include "projections/documents.h"

namespace api {

struct Bearer {
  // kForeign says that Halo has not issued the token. kInvalid is one that is forged or expired.
  enum class Standing { kForeign, kInvalid, kRevoked, kInactive, kGood };
  // A person also stands behind a device, and behind an agent that acts for her.
  enum class Kind { kPerson, kWorkload, kService };

  Standing standing = Standing::kForeign;
  std::string why = {};  // For the client, unless the standing is good.
  Kind kind = Kind::kPerson;
  std::string user = {};
  std::vector<std::string> groups = {};
  bool is_named_by_proxy = false;
  // The grant of a service token may allow neither.
  bool may_evaluate_flags = true;
  bool may_pass_proxies = true;
};

// Thread-safe; never blocks. Each function fails if a stream of the view is not healthy.
class Bearers {
 public:
  Bearers(Provisioning provisioning, const std::optional<Ed25519Key>& workload_key);

  // Takes the token of a device, a service token, or the credential of a workload or an agent.
  // `policy` is null on a server without one.
  absl::StatusOr<Bearer> OfToken(std::string_view token, const policy::Policy* policy,
                                 const engine::View& view);
  // Judges a person who has no credential of Halo's. The time of her login is unknown, so a
  // revocation refuses her as long as it is listed.
  absl::StatusOr<Bearer> OfPerson(std::string user, std::vector<std::string> groups,
                                  const engine::View& view) const;

 private:
  // A service token whose secret was right, and the document that it was read from.
  struct KnownToken {
    engine::DocumentId id;
    std::string body;
    std::string principal;
    ServiceToken token;
  };

  absl::StatusOr<Bearer> OfServiceToken(std::string_view text, const engine::View& view);
  absl::StatusOr<Bearer> OfDevice(const std::string& hash, const engine::View& view) const;
  absl::StatusOr<Bearer> OfCredential(const Credential& credential, const policy::Policy* policy,
                                      const engine::View& view) const;
  absl::StatusOr<Bearer> AskDirectory(Bearer bearer, const engine::View& view) const;

  const Provisioning provisioning_;
  std::optional<CredentialKey> key_;
  // A signature or a document costs more than the rest of a request. Expiry and revocations are
  // judged at every use.
  Memo<Credential> opened_;
  Memo<KnownToken> known_;
};

}  // namespace api
