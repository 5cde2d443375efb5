// docs/reference/formats/sealed.md describes the keys and the sealed bytes.

#include "engine/person_keys.h"

#include <array>
#include <memory>

#include <openssl/evp.h>

#include "engine/base/guard.h"
#include "engine/base/random.h"
#include "engine/store/erasures.h"
#include "engine/tables/sealing_keys.h"

namespace engine::inline libhalo {
namespace {

constexpr char kSealedFormat = 1;
constexpr std::size_t kSecretBytes = 32;
constexpr std::size_t kNonceBytes = 12;
constexpr std::size_t kTagBytes = 16;
constexpr std::size_t kSealedHeadBytes = 1 + kPersonKeyIdBytes + kNonceBytes;

const unsigned char* UnsignedBytesOf(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

std::string NewRandomBytes(std::size_t size) {
  std::string bytes(size, '\0');
  SystemRandom().Fill(bytes.data(), size);
  return bytes;
}

absl::StatusOr<std::string> CheckedPersonKey(std::string_view key) {
  if (key.size() != kPersonKeyIdBytes + kSecretBytes) {
    return absl::InvalidArgumentError("only PersonKeys::Seal can make a key");
  }
  return std::string(key);
}

// Seals `text` and sets `tag`, or else opens it and checks `tag`. The head is authenticated too.
std::optional<std::string> RunCipher(bool seals, std::string_view key, std::string_view head,
                                     std::string_view text, std::array<char, kTagBytes>& tag) {
  const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> owner(EVP_CIPHER_CTX_new(),
                                                                              EVP_CIPHER_CTX_free);
  EVP_CIPHER_CTX* const cipher = owner.get();
  std::string result(text.size(), '\0');
  auto* const out = reinterpret_cast<unsigned char*>(result.data());
  int size = 0;
  const bool is_done =
      cipher != nullptr &&
      EVP_CipherInit_ex(
          cipher, EVP_aes_256_gcm(), nullptr, UnsignedBytesOf(key.substr(kPersonKeyIdBytes)),
          UnsignedBytesOf(head.substr(head.size() - kNonceBytes)), seals ? 1 : 0) == 1 &&
      EVP_CipherUpdate(cipher, nullptr, &size, UnsignedBytesOf(head),
                       static_cast<int>(head.size())) == 1 &&
      EVP_CipherUpdate(cipher, out, &size, UnsignedBytesOf(text), static_cast<int>(text.size())) ==
          1 &&
      (seals || EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_SET_TAG, kTagBytes, tag.data()) == 1) &&
      GUARD("library.sealed-tag", EVP_CipherFinal_ex(cipher, out + size, &size) == 1) &&
      (!seals || EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_GET_TAG, kTagBytes, tag.data()) == 1);
  return is_done ? std::optional(std::move(result)) : std::nullopt;
}

}  // namespace

// A codec lets the table be saved in snapshots, which a purge removes.
PersonKeys::PersonKeys(std::uint32_t number, std::string name)
    : StateTable({StreamId{number}, std::move(name)}, std::nullopt, CheckedPersonKey,
                 {.save = [](const std::string& key) { return key; },
                  .load = CheckedPersonKey,
                  .reuse_across_builds = true},
                 /*holds_person_keys=*/true) {}

const std::string* PersonKeys::FindKey(const Reader& state, const std::string& person) const {
  const std::string* const stored = state.Find(*this, person);
  const SealingKeys* const held = state.sealing_keys();
  return stored != nullptr || held == nullptr ? stored : held->Find(*this, person);
}

absl::StatusOr<std::string> PersonKeys::Seal(const Reader& state, const std::string& person,
                                             std::string_view text) const {
  Changes unused;
  return Seal(state, person, text, unused);
}

absl::StatusOr<std::string> PersonKeys::Seal(const Reader& state, const std::string& person,
                                             std::string_view text, Changes& changes) const {
  if (text.size() > kMaxRecordBytes) {
    return absl::InvalidArgumentError("the text is too long for any record");
  }
  const std::string* const found = FindKey(state, person);
  const std::string key =
      found != nullptr ? *found : NewRandomBytes(kPersonKeyIdBytes + kSecretBytes);
  if (SealingKeys* const held = state.sealing_keys()) {
    held->Note(Put(person, key), /*is_new=*/found == nullptr);
  } else if (found == nullptr) {
    return absl::FailedPreconditionError(
        "the person has no key in " + name() +
        ", and Seal can make one only in the function of a write or of Importer::Add");
  }
  if (found == nullptr) {
    changes.push_back(Put(person, key));
  }
  const std::string head =
      kSealedFormat + key.substr(0, kPersonKeyIdBytes) + NewRandomBytes(kNonceBytes);
  std::array<char, kTagBytes> tag = {};
  const std::optional<std::string> body = RunCipher(/*seals=*/true, key, head, text, tag);
  if (!body) {
    return absl::InternalError("OpenSSL could not seal the text");
  }
  return head + *body + std::string(tag.data(), tag.size());
}

absl::StatusOr<std::optional<std::string>> PersonKeys::Open(const Reader& state,
                                                            const std::string& person,
                                                            std::string_view sealed) const {
  if (sealed.size() < kSealedHeadBytes + kTagBytes || sealed.size() > 2 * kMaxRecordBytes ||
      sealed.front() != kSealedFormat) {
    return absl::InvalidArgumentError("the bytes are not sealed");
  }
  // A person who comes back after an erasure has another key.
  const std::string* key = FindKey(state, person);
  if (key == nullptr || !key->starts_with(sealed.substr(1, kPersonKeyIdBytes))) {
    return std::nullopt;
  }
  std::array<char, kTagBytes> tag = {};
  sealed.copy(tag.data(), kTagBytes, sealed.size() - kTagBytes);
  sealed.remove_suffix(kTagBytes);
  std::optional<std::string> text =
      RunCipher(/*seals=*/false, *key, sealed.substr(0, kSealedHeadBytes),
                sealed.substr(kSealedHeadBytes), tag);
  if (!text) {
    return absl::InvalidArgumentError("the sealed bytes have been changed");
  }
  return text;
}

}  // namespace engine::inline libhalo
