#include "engine/store/retry_key.h"

#include "engine/base/guard.h"
#include "engine/base/sha256.h"

namespace engine::inline libhalo {
namespace {

// An answer begins with one of these. Older releases stored the last, or an empty answer.
constexpr char kNoResultTag = 'w';
constexpr char kResultTag = 'r';
constexpr char kFormerResultTag = 'R';

}  // namespace

RetryKey RetryKeyOf(const WriteOptions& options) {
  RetryKey key{Sha256Of(options.retry_key), Sha256Of(options.request)};
  if (!GUARD("library.tenants-key", options.tenant.empty())) {
    key.former_key = std::exchange(key.key, Sha256Of(Sha256Of(options.tenant) + key.key));
    // Otherwise a write without a tenant could pass those two hashes as its key.
    key.key[0] = static_cast<char>(~key.key[0]);
  }
  return key;
}

std::string AnswerWith(const std::optional<std::string>& result) {
  return (result ? kResultTag : kNoResultTag) + result.value_or("");
}

std::optional<std::string_view> ResultIn(std::string_view answer) {
  const bool has_result = answer.starts_with(kResultTag) || answer.starts_with(kFormerResultTag);
  return has_result ? std::optional(answer.substr(1)) : std::nullopt;
}

bool IsOfAnyTenant(const KeptAnswer& kept) {
  return kept.answer.empty() || kept.answer.starts_with(kFormerResultTag);
}

bool IsSameRequest(const KeptAnswer& kept, const RetryKey& key) {
  return kept.request == key.request || kept.request == Sha256Of("");
}

}  // namespace engine::inline libhalo
