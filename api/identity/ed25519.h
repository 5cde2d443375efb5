// Keys and signatures of Ed25519 (RFC 8032) and of ECDSA P-256, by OpenSSL.

#pragma once

#include <memory>
#include <string>
#include <string_view>

#include <absl/status/statusor.h>
#include <openssl/types.h>

namespace api {

// An Ed25519 or an ECDSA P-256 key. Immutable, so thread-safe; never blocks.
class VerifyingKey {
 public:
  // Fails with kInvalidArgument for anything but such a public key.
  static absl::StatusOr<VerifyingKey> FromPublicPem(std::string_view pem);

  // Returns `ed25519` or `ecdsa-p256-sha256`. The signatures of the second are in DER.
  std::string Algorithm() const;
  std::string PublicPem() const;
  bool IsEd25519() const;
  bool Verifies(std::string_view message, std::string_view signature) const;

 protected:
  // The key is null if `pem` holds none.
  VerifyingKey(std::string_view pem, bool is_private);
  EVP_PKEY* key() const { return key_.get(); }

 private:
  std::shared_ptr<EVP_PKEY> key_;
};

// A private key of either algorithm. Immutable, so thread-safe; never blocks.
class SigningKey : public VerifyingKey {
 public:
  // Fails with kInvalidArgument for anything else, an encrypted key included.
  static absl::StatusOr<SigningKey> FromPrivatePem(std::string_view pem);

  // Fails with kInternal, as for a key that is only public.
  absl::StatusOr<std::string> Sign(std::string_view message) const;

 protected:
  SigningKey(std::string_view pem, bool is_private) : VerifyingKey(pem, is_private) {}
};

// Its signatures have 64 bytes. Immutable, so thread-safe; never blocks.
class Ed25519Key : public SigningKey {
 public:
  // These fail with kInvalidArgument for anything else, an encrypted key included.
  static absl::StatusOr<Ed25519Key> FromPrivatePem(std::string_view pem);
  static absl::StatusOr<Ed25519Key> FromPublicPem(std::string_view pem);

  // Returns the 32 bytes of the public key.
  std::string PublicBytes() const;

 private:
  Ed25519Key(std::string_view pem, bool is_private) : SigningKey(pem, is_private) {}
};

}  // namespace api
