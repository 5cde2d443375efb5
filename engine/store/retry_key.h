// How a write's retry key, request and result are stored (docs/reference/formats/answer.md).

#pragma once

#include "engine/store.h"
#include "engine/write/command.h"

namespace engine::inline libhalo {

// REQUIRES: the options have a retry key.
RetryKey RetryKeyOf(const WriteOptions& options);

// Returns what is stored for a write that has this result, or none.
std::string AnswerWith(const std::optional<std::string>& result);
std::optional<std::string_view> ResultIn(std::string_view answer);

// Whether 0.6.0 or an older release has stored it. Their keys belong to no tenant.
bool IsOfAnyTenant(const KeptAnswer& kept);
// Those releases also stored keys without a request, which match any.
bool IsSameRequest(const KeptAnswer& kept, const RetryKey& key);

}  // namespace engine::inline libhalo
