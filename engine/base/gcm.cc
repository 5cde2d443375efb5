#include "engine/base/gcm.h"

#include <memory>

#include <openssl/evp.h>

#include "engine/base/check.h"
#include "engine/base/guard.h"

namespace engine::inline libhalo {
namespace {

struct FreeContext {
  void operator()(EVP_CIPHER_CTX* context) const { EVP_CIPHER_CTX_free(context); }
};
using CipherContext = std::unique_ptr<EVP_CIPHER_CTX, FreeContext>;

// Fetched once, as in sha256.cc. The object lives for ever.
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

}  // namespace

std::string GcmEncrypt(std::string_view key, std::string_view nonce, std::string_view purpose,
                       std::string_view text) {
  std::string sealed(nonce);
  const CipherContext context = BeginCipher(key, nonce, purpose, true);
  sealed += UpdateCipher(context.get(), text);
  std::string tag(kGcmTagBytes, '\0');
  int size = 0;
  ENGINE_CHECK(EVP_CipherFinal_ex(context.get(), Octets(tag), &size) == 1);
  ENGINE_CHECK(EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_GCM_GET_TAG, kGcmTagBytes, tag.data()) ==
               1);
  return sealed + tag;
}

std::optional<std::string> GcmDecrypt(std::string_view key, std::string_view purpose,
                                      std::string_view sealed) {
  if (sealed.size() < kGcmNonceBytes + kGcmTagBytes) {
    return std::nullopt;
  }
  const std::string_view nonce = sealed.substr(0, kGcmNonceBytes);
  std::string tag(sealed.substr(sealed.size() - kGcmTagBytes));
  const CipherContext context = BeginCipher(key, nonce, purpose, false);
  std::string text = UpdateCipher(
      context.get(), sealed.substr(kGcmNonceBytes, sealed.size() - kGcmNonceBytes - kGcmTagBytes));
  ENGINE_CHECK(EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_GCM_SET_TAG, kGcmTagBytes, tag.data()) ==
               1);
  int size = 0;
  if (!GUARD("seal.tag", EVP_CipherFinal_ex(context.get(), Octets(tag), &size) == 1)) {
    return std::nullopt;
  }
  return text;
}

}  // namespace engine::inline libhalo
