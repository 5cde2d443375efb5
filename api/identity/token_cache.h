// TokenCache remembers tokens whose signature was good. A client sends one token many times, and
// checking its signature costs more than the rest of a read. The caller still checks the claims.

#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>

#include "api/identity/token.h"
#include "engine/base/mutex.h"

namespace api {

// Thread-safe; never blocks.
class TokenCache {
 public:
  // It forgets all tokens when their texts have more than `max_bytes` together.
  explicit TokenCache(std::size_t max_bytes = std::size_t{2} << 20) : max_bytes_(max_bytes) {}

  // Returns null unless this very set of keys has verified `text`.
  std::shared_ptr<const Token> Find(std::string_view text, const KeySet* keys) const;
  void Add(std::string_view text, std::shared_ptr<const KeySet> keys,
           std::shared_ptr<const Token> token);

 private:
  const std::size_t max_bytes_;
  mutable engine::Mutex mutex_;
  std::shared_ptr<const KeySet> keys_ ABSL_GUARDED_BY(mutex_);
  // The key is a SHA-256, so the time of a look-up tells nothing about another token.
  std::unordered_map<std::string, std::shared_ptr<const Token>> tokens_ ABSL_GUARDED_BY(mutex_);
  std::size_t bytes_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace api
