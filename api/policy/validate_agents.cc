// Checks the models of delegated agents and the keys of remote ones.

#include <array>
#include <memory>

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>

#include "api/policy/fields.h"
#include "api/policy/messages.h"
#include "api/policy/validate.h"

namespace api::policy {
namespace {

bool IsStrongPublicKey(const std::string& pem) {
  if (pem.find("PRIVATE KEY") != std::string::npos) {
    return false;
  }
  const std::unique_ptr<BIO, decltype(&BIO_free)> input(
      BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), BIO_free);
  // Without a callback, OpenSSL would ask the terminal for the password of an encrypted block.
  const auto no_password = [](char*, int, int, void*) { return -1; };
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
      PEM_read_bio_PUBKEY(input.get(), nullptr, no_password, nullptr), EVP_PKEY_free);
  ERR_clear_error();
  if (key == nullptr) {
    return false;
  }
  if (EVP_PKEY_is_a(key.get(), "EC") == 1) {
    std::array<char, 64> curve{};
    EVP_PKEY_get_group_name(key.get(), curve.data(), curve.size(), nullptr);
    return IsOneOf(curve.data(), "prime256v1, secp384r1");
  }
  return EVP_PKEY_is_a(key.get(), "ED25519") == 1 ||
         (EVP_PKEY_is_a(key.get(), "RSA") == 1 && EVP_PKEY_get_bits(key.get()) >= 2048);
}

}  // namespace

void CheckAgents(const Policy& policy, Findings& findings) {
  const Document& root = policy.root;
  const Names listed = policy.agents.allowed_models.value_or(Names());
  const NameSet allowed(listed.begin(), listed.end());
  std::size_t index = 0;
  for (const Agent& actor : policy.agents.actors) {
    const std::string path = ElementPath("agents.actors", index++);
    for (const std::string& model : actor.models.value_or(Names())) {
      if (!allowed.empty() && !allowed.contains(model)) {
        findings.Error(root, path + ".models", Quoted(model) + " is not in agents.allowedModels");
      }
    }
  }
  index = 0;
  for (const RemoteAgent& remote : policy.agents.remote) {
    const std::string path = ElementPath("agents.remote", index++);
    if (!remote.public_key.empty() && !IsStrongPublicKey(remote.public_key)) {
      findings.Error(root, path + ".publicKey",
                     "publicKey must be PEM: Ed25519, P-256, P-384, or RSA of at least 2048 bits");
    }
  }
}

}  // namespace api::policy
