#include "api/replica/seal.h"

#include "api/common/gcm.h"
#include "api/identity/base64.h"
#include "engine/base/bytes.h"
#include "engine/base/check.h"
#include "engine/base/sha256.h"

namespace api {
namespace {

// HMAC-SHA256 (RFC 2104); `key` is as long as a hash.
std::string Hmac(std::string_view key, std::string_view text) {
  constexpr std::size_t kBlockBytes = 64;
  const auto padded = [&](char pad) {
    std::string block(key);
    block.resize(kBlockBytes, '\0');
    for (char& c : block) {
      c = static_cast<char>(c ^ pad);
    }
    return block;
  };
  return engine::Sha256Of(padded('\x5c') + engine::Sha256Of(padded('\x36') + std::string(text)));
}

}  // namespace

Seal::Seal(std::string_view key)
    : cipher_key_(Hmac(key, "halo seal: cipher")), nonce_key_(Hmac(key, "halo seal: nonce")) {
  ENGINE_CHECK(key.size() == kKeyBytes);
}

std::string Seal::NonceOf(std::string_view purpose, std::string_view text) const {
  std::string all;
  engine::AppendU64(purpose.size(), all);
  all += purpose;
  all += text;
  return Hmac(nonce_key_, all).substr(0, kGcmNonceBytes);
}

std::string Seal::Close(std::string_view purpose, std::string_view text) const {
  return EncodeBase64Url(GcmEncrypt(cipher_key_, NonceOf(purpose, text), purpose, text));
}

std::optional<std::string> Seal::Open(std::string_view purpose, std::string_view token) const {
  const std::optional<std::string> sealed = DecodeBase64Url(token);
  return sealed ? GcmDecrypt(cipher_key_, purpose, *sealed) : std::nullopt;
}

}  // namespace api
