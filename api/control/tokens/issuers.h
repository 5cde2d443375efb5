// Issuers: the keys of the issuers of CI tokens, found by OIDC discovery.
//
// Each issuer has at most one fetch under way, on a thread of its own. Requests wait for it without
// a thread, so a slow issuer delays only its own tokens.

#pragma once

#include <map>

#include "api/identity/key_source.h"
#include "api/identity/token.h"

namespace api {

// Thread-safe; only Stop and the destructor block.
class Issuers {
 public:
  explicit Issuers(const engine::Clock& clock = engine::SystemClock()) : clock_(clock) {}

  // Ends all fetches. Only Check may be called afterwards.
  void Stop();

  // Returns false if a fetch is not needed for the token, or not allowed yet. Otherwise another
  // thread calls `done`, which must not block, once the fetch has ended.
  bool Refresh(const std::string& url, const Token& token, std::function<void()> done);

  // Uses the keys at hand. Returns nothing if the token's key is not among them and the issuer
  // has not answered.
  std::optional<SignatureVerdict> Check(const std::string& url, const Token& token);

 private:
  using Sources = std::map<std::string, std::unique_ptr<KeySource>>;

  const engine::Clock& clock_;
  engine::Mutex mutex_;
  Sources sources_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace api
