// Ed25519 keys and signatures (RFC 8032), by OpenSSL.

#pragma once

#include <memory>
#include <string>
#include <string_view>

#include <absl/status/statusor.h>
#include <openssl/types.h>

namespace api {

// Immutable, so thread-safe; never blocks.
class Ed25519Key {
 public:
  // These fail with kInvalidArgument for anything else, an encrypted key included.
  static absl::StatusOr<Ed25519Key> FromPrivatePem(std::string_view pem);
  static absl::StatusOr<Ed25519Key> FromPublicPem(std::string_view pem);

  std::string PublicPem() const;
  // Returns the 32 bytes of the public key.
  std::string PublicBytes() const;
  // Returns 64 bytes. Fails with kInternal, as for a key that is only public.
  absl::StatusOr<std::string> Sign(std::string_view message) const;
  bool Verifies(std::string_view message, std::string_view signature) const;

 private:
  Ed25519Key() = default;
  static absl::StatusOr<Ed25519Key> FromPem(std::string_view pem, bool is_private);

  std::shared_ptr<EVP_PKEY> key_;
};

}  // namespace api
