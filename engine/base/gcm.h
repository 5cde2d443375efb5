// AES-256-GCM. A key has 32 bytes. Thread-safe; never blocks.

#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace engine::inline libhalo {

inline constexpr std::size_t kGcmNonceBytes = 12;
inline constexpr std::size_t kGcmTagBytes = 16;

// Returns the nonce, the ciphertext and the tag. `purpose` is the additional data.
std::string GcmEncrypt(std::string_view key, std::string_view nonce, std::string_view purpose,
                       std::string_view text);
// Returns nothing if the key or the purpose differs, or if `sealed` was changed.
std::optional<std::string> GcmDecrypt(std::string_view key, std::string_view purpose,
                                      std::string_view sealed);

}  // namespace engine::inline libhalo
