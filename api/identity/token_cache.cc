#include "api/identity/token_cache.h"

#include <utility>

#include "engine/base/guard.h"
#include "engine/base/sha256.h"

namespace api {

std::shared_ptr<const Token> TokenCache::Find(std::string_view text, const KeySet* keys) const {
  const std::string hash = engine::Sha256Of(text);
  const engine::MutexLock lock(mutex_);
  const auto found = tokens_.find(hash);
  const bool has_same_keys = GUARD("token-cache.same-keys", keys == keys_.get());
  return has_same_keys && found != tokens_.end() ? found->second : nullptr;
}

void TokenCache::Add(std::string_view text, std::shared_ptr<const KeySet> keys,
                     std::shared_ptr<const Token> token) {
  std::string hash = engine::Sha256Of(text);
  const engine::MutexLock lock(mutex_);
  if (GUARD_AGAINST("token-cache.new-keys", keys != keys_) ||
      GUARD_AGAINST("token-cache.bounded", bytes_ + text.size() > max_bytes_)) {
    tokens_.clear();
    bytes_ = 0;
  }
  keys_ = std::move(keys);
  bytes_ += text.size();
  tokens_.emplace(std::move(hash), std::move(token));
}

}  // namespace api
