#include "api/identity/ed25519.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>

#include "engine/base/check.h"

namespace api {
namespace {

using PemBuffer = std::unique_ptr<BIO, decltype(&BIO_free)>;
using EdContext = std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)>;

const unsigned char* OctetsOf(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

}  // namespace

absl::StatusOr<Ed25519Key> Ed25519Key::FromPem(std::string_view pem, bool is_private) {
  const PemBuffer input(BIO_new(BIO_s_mem()), BIO_free);
  BIO_write(input.get(), pem.data(), static_cast<int>(pem.size()));
  // OpenSSL would otherwise ask for a password on the terminal.
  const auto no_password = [](char*, int, int, void*) { return -1; };
  const auto read = is_private ? PEM_read_bio_PrivateKey : PEM_read_bio_PUBKEY;
  Ed25519Key key;
  key.key_.reset(read(input.get(), nullptr, no_password, nullptr), EVP_PKEY_free);
  ERR_clear_error();
  if (key.key_ == nullptr || EVP_PKEY_is_a(key.key_.get(), "ED25519") != 1) {
    return absl::InvalidArgumentError(
        is_private ? "must hold an unencrypted Ed25519 private key in PEM (PKCS#8)"
                   : "must hold an Ed25519 public key in PEM");
  }
  return key;
}

absl::StatusOr<Ed25519Key> Ed25519Key::FromPrivatePem(std::string_view pem) {
  return FromPem(pem, true);
}

absl::StatusOr<Ed25519Key> Ed25519Key::FromPublicPem(std::string_view pem) {
  return FromPem(pem, false);
}

std::string Ed25519Key::PublicPem() const {
  const PemBuffer output(BIO_new(BIO_s_mem()), BIO_free);
  ENGINE_CHECK(PEM_write_bio_PUBKEY(output.get(), key_.get()) == 1);
  char* data = nullptr;
  const auto size = static_cast<std::size_t>(BIO_get_mem_data(output.get(), &data));
  return {data, size};
}

std::string Ed25519Key::PublicBytes() const {
  std::size_t size = 32;
  std::string bytes(size, '\0');
  ENGINE_CHECK(EVP_PKEY_get_raw_public_key(
                   key_.get(), reinterpret_cast<unsigned char*>(bytes.data()), &size) == 1);
  return bytes;
}

absl::StatusOr<std::string> Ed25519Key::Sign(std::string_view message) const {
  const EdContext context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  std::size_t size = 64;
  std::string signature(size, '\0');
  if (EVP_DigestSignInit(context.get(), nullptr, nullptr, nullptr, key_.get()) != 1 ||
      EVP_DigestSign(context.get(), reinterpret_cast<unsigned char*>(signature.data()), &size,
                     OctetsOf(message), message.size()) != 1) {
    ERR_clear_error();
    return absl::InternalError("sign failed");
  }
  return signature;
}

bool Ed25519Key::Verifies(std::string_view message, std::string_view signature) const {
  const EdContext context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  const bool is_valid =
      EVP_DigestVerifyInit(context.get(), nullptr, nullptr, nullptr, key_.get()) == 1 &&
      EVP_DigestVerify(context.get(), OctetsOf(signature), signature.size(), OctetsOf(message),
                       message.size()) == 1;
  ERR_clear_error();
  return is_valid;
}

}  // namespace api
