// Issuers: the keys of the issuers of CI tokens, found by OIDC discovery.
//
// Each issuer has at most one fetch under way, on a thread of its own. Requests wait for it without
// a thread, so a slow issuer delays only its own tokens.

#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "api/identity/token.h"
#include "engine/base/mutex.h"
#include "engine/base/thread.h"

namespace api {

// Thread-safe; only Stop and the destructor block.
class Issuers {
 public:
  explicit Issuers(const engine::Clock& clock = engine::SystemClock()) : clock_(clock) {}
  ~Issuers() { Stop(); }

  // Ends all fetches. Only Check may be called afterwards.
  void Stop();

  // Returns false if a fetch is not needed for the token, or not allowed yet. Otherwise another
  // thread calls `done`, which must not block, once the fetch has ended.
  bool Refresh(const std::string& url, const Token& token, std::function<void()> done);

  // Uses the keys at hand. Returns nothing if the token's key is not among them and the issuer
  // has not answered.
  std::optional<SignatureVerdict> Check(const std::string& url, const Token& token);

 private:
  // Times are since boot.
  struct Issuer {
    std::shared_ptr<const KeySet> keys = std::make_shared<KeySet>();
    engine::Duration keys_expire = {};
    engine::Duration next_refetch = {};
    bool has_answered = false;
    std::vector<std::function<void()>> waiting;  // It is empty unless a fetch is under way.
    engine::Thread fetch;
  };

  void Fetch(const std::string& url);

  const engine::Clock& clock_;
  std::atomic<bool> stop_{false};
  engine::Mutex mutex_;
  std::map<std::string, Issuer> issuers_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace api
