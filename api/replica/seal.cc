#include "api/replica/seal.h"

#include "api/identity/base64.h"
#include "engine/base/bytes.h"
#include "engine/base/check.h"
#include "engine/base/gcm.h"
#include "engine/base/sha256.h"

namespace api {

Seal::Seal(std::string_view key)
    : cipher_key_(engine::HmacSha256(key, "halo seal: cipher")),
      nonce_key_(engine::HmacSha256(key, "halo seal: nonce")) {
  ENGINE_CHECK(key.size() == kKeyBytes);
}

std::string Seal::NonceOf(std::string_view purpose, std::string_view text) const {
  std::string all;
  engine::AppendU64(purpose.size(), all);
  all += purpose;
  all += text;
  return engine::HmacSha256(nonce_key_, all).substr(0, engine::kGcmNonceBytes);
}

std::string Seal::Close(std::string_view purpose, std::string_view text) const {
  return EncodeBase64Url(engine::GcmEncrypt(cipher_key_, NonceOf(purpose, text), purpose, text));
}

std::optional<std::string> Seal::Open(std::string_view purpose, std::string_view token) const {
  const std::optional<std::string> sealed = DecodeBase64Url(token);
  return sealed ? engine::GcmDecrypt(cipher_key_, purpose, *sealed) : std::nullopt;
}

}  // namespace api
