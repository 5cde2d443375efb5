#include "api/identity/ed25519.h"

#include <array>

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

bool IsP256Key(const EVP_PKEY* key) {
  std::array<char, 64> curve = {};
  const bool has_curve = key != nullptr && EVP_PKEY_is_a(key, "EC") == 1 &&
                         EVP_PKEY_get_group_name(key, curve.data(), curve.size(), nullptr) == 1;
  ERR_clear_error();
  return has_curve && std::string_view(curve.data()) == "prime256v1";
}

}  // namespace

VerifyingKey::VerifyingKey(std::string_view pem, bool is_private) {
  const PemBuffer input(BIO_new(BIO_s_mem()), BIO_free);
  BIO_write(input.get(), pem.data(), static_cast<int>(pem.size()));
  // OpenSSL would otherwise ask for a password on the terminal.
  const auto no_password = [](char*, int, int, void*) { return -1; };
  const auto read = is_private ? PEM_read_bio_PrivateKey : PEM_read_bio_PUBKEY;
  key_.reset(read(input.get(), nullptr, no_password, nullptr), EVP_PKEY_free);
  ERR_clear_error();
}

bool VerifyingKey::IsEd25519() const {
  return key_ != nullptr && EVP_PKEY_is_a(key_.get(), "ED25519") == 1;
}

absl::StatusOr<VerifyingKey> VerifyingKey::FromPublicPem(std::string_view pem) {
  VerifyingKey read(pem, /*is_private=*/false);
  if (!read.IsEd25519() && !IsP256Key(read.key())) {
    return absl::InvalidArgumentError("must hold an Ed25519 public key in PEM, or a P-256 one");
  }
  return read;
}

absl::StatusOr<SigningKey> SigningKey::FromPrivatePem(std::string_view pem) {
  SigningKey read(pem, /*is_private=*/true);
  if (!read.IsEd25519() && !IsP256Key(read.key())) {
    return absl::InvalidArgumentError(
        "must hold an unencrypted Ed25519 private key in PEM (PKCS#8), or a P-256 one");
  }
  return read;
}

absl::StatusOr<Ed25519Key> Ed25519Key::FromPrivatePem(std::string_view pem) {
  Ed25519Key read(pem, /*is_private=*/true);
  if (!read.IsEd25519()) {
    return absl::InvalidArgumentError(
        "must hold an unencrypted Ed25519 private key in PEM (PKCS#8)");
  }
  return read;
}

absl::StatusOr<Ed25519Key> Ed25519Key::FromPublicPem(std::string_view pem) {
  Ed25519Key read(pem, /*is_private=*/false);
  if (!read.IsEd25519()) {
    return absl::InvalidArgumentError("must hold an Ed25519 public key in PEM");
  }
  return read;
}

std::string VerifyingKey::Algorithm() const {
  return IsEd25519() ? "ed25519" : "ecdsa-p256-sha256";
}

std::string VerifyingKey::PublicPem() const {
  const PemBuffer output(BIO_new(BIO_s_mem()), BIO_free);
  ENGINE_CHECK(PEM_write_bio_PUBKEY(output.get(), key_.get()) == 1);
  char* data = nullptr;
  const auto size = static_cast<std::size_t>(BIO_get_mem_data(output.get(), &data));
  return {data, size};
}

std::string Ed25519Key::PublicBytes() const {
  std::size_t size = 32;
  std::string bytes(size, '\0');
  ENGINE_CHECK(EVP_PKEY_get_raw_public_key(key(), reinterpret_cast<unsigned char*>(bytes.data()),
                                           &size) == 1);
  return bytes;
}

absl::StatusOr<std::string> SigningKey::Sign(std::string_view message) const {
  const EdContext context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  const EVP_MD* digest = IsEd25519() ? nullptr : EVP_sha256();
  auto size = static_cast<std::size_t>(EVP_PKEY_get_size(key()));
  std::string signature(size, '\0');
  if (EVP_DigestSignInit(context.get(), nullptr, digest, nullptr, key()) != 1 ||
      EVP_DigestSign(context.get(), reinterpret_cast<unsigned char*>(signature.data()), &size,
                     OctetsOf(message), message.size()) != 1) {
    ERR_clear_error();
    return absl::InternalError("sign failed");
  }
  signature.resize(size);  // The length of DER varies.
  return signature;
}

bool VerifyingKey::Verifies(std::string_view message, std::string_view signature) const {
  const EdContext context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  const EVP_MD* digest = IsEd25519() ? nullptr : EVP_sha256();
  const bool is_valid =
      EVP_DigestVerifyInit(context.get(), nullptr, digest, nullptr, key_.get()) == 1 &&
      EVP_DigestVerify(context.get(), OctetsOf(signature), signature.size(), OctetsOf(message),
                       message.size()) == 1;
  ERR_clear_error();
  return is_valid;
}

}  // namespace api
