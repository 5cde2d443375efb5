#include "api/dispatch/seal.h"

#include <memory>

#include <openssl/evp.h>

#include "api/identity/base64url.h"
#include "engine/base/bytes.h"
#include "engine/base/check.h"
#include "engine/base/guard.h"
#include "engine/base/sha256.h"

namespace api {
namespace {

constexpr std::size_t kNonceBytes = 12;
constexpr std::size_t kTagBytes = 16;

struct FreeContext {
  void operator()(EVP_CIPHER_CTX* context) const { EVP_CIPHER_CTX_free(context); }
};
using CipherContext = std::unique_ptr<EVP_CIPHER_CTX, FreeContext>;

// Fetched once, as in engine/base/sha256.cc. The object lives for ever.
const EVP_CIPHER* Aes256Gcm() {
  static const EVP_CIPHER* const algorithm = EVP_CIPHER_fetch(nullptr, "AES-256-GCM", nullptr);
  ENGINE_CHECK(algorithm != nullptr);
  return algorithm;
}

const unsigned char* Octets(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}
unsigned char* Octets(std::string& text) {
  return reinterpret_cast<unsigned char*>(text.data());
}

// A context that has taken key, nonce and purpose.
CipherContext BeginCipher(std::string_view key, std::string_view nonce, std::string_view purpose,
                          bool closes) {
  CipherContext context(EVP_CIPHER_CTX_new());
  ENGINE_CHECK(context != nullptr);
  ENGINE_CHECK(EVP_CipherInit_ex2(context.get(), Aes256Gcm(), Octets(key), Octets(nonce),
                                  closes ? 1 : 0, nullptr) == 1);
  int size = 0;
  ENGINE_CHECK(EVP_CipherUpdate(context.get(), nullptr, &size, Octets(purpose),
                                static_cast<int>(purpose.size())) == 1);
  return context;
}

std::string UpdateCipher(EVP_CIPHER_CTX* context, std::string_view in) {
  std::string out(in.size(), '\0');
  int size = 0;
  ENGINE_CHECK(
      EVP_CipherUpdate(context, Octets(out), &size, Octets(in), static_cast<int>(in.size())) == 1);
  return out;
}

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
  return Hmac(nonce_key_, all).substr(0, kNonceBytes);
}

std::string Seal::Close(std::string_view purpose, std::string_view text) const {
  std::string sealed = NonceOf(purpose, text);
  const CipherContext context = BeginCipher(cipher_key_, sealed, purpose, true);
  sealed += UpdateCipher(context.get(), text);
  std::string tag(kTagBytes, '\0');
  int size = 0;
  ENGINE_CHECK(EVP_CipherFinal_ex(context.get(), Octets(tag), &size) == 1);
  ENGINE_CHECK(EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_GCM_GET_TAG, kTagBytes, tag.data()) ==
               1);
  return EncodeBase64Url(sealed + tag);
}

std::optional<std::string> Seal::Open(std::string_view purpose, std::string_view token) const {
  const std::optional<std::string> sealed = DecodeBase64Url(token);
  if (!sealed || sealed->size() < kNonceBytes + kTagBytes) {
    return std::nullopt;
  }
  const std::string_view all(*sealed);
  const std::string_view nonce = all.substr(0, kNonceBytes);
  std::string tag(all.substr(all.size() - kTagBytes));
  const CipherContext context = BeginCipher(cipher_key_, nonce, purpose, false);
  std::string text =
      UpdateCipher(context.get(), all.substr(kNonceBytes, all.size() - kNonceBytes - kTagBytes));
  ENGINE_CHECK(EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_GCM_SET_TAG, kTagBytes, tag.data()) ==
               1);
  int size = 0;
  if (!GUARD("seal.tag", EVP_CipherFinal_ex(context.get(), Octets(tag), &size) == 1)) {
    return std::nullopt;
  }
  return text;
}

}  // namespace api
