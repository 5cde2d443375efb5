// docs/reference/formats/sealed.md describes the keys and the sealed bytes.

#include "engine/person_keys.h"

#include "engine/base/gcm.h"
#include "engine/base/random.h"
#include "engine/store/known_keys.h"
#include "engine/tables/sealing_keys.h"

namespace engine::inline libhalo {
namespace {

constexpr char kSealedFormat = 1;
constexpr std::size_t kSecretBytes = 32;
constexpr std::size_t kNonceOffset = 1 + kPersonKeyIdBytes;
// The head is authenticated too.
constexpr std::size_t kSealedHeadBytes = kNonceOffset + kGcmNonceBytes;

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

}  // namespace

// The codec lets processes compare the table. No snapshot has it.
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
  const std::string start = kSealedFormat + key.substr(0, kPersonKeyIdBytes);
  const std::string nonce = NewRandomBytes(kGcmNonceBytes);
  return start + GcmEncrypt(key.substr(kPersonKeyIdBytes), nonce, start + nonce, text);
}

absl::StatusOr<std::optional<std::string>> PersonKeys::Open(const Reader& state,
                                                            const std::string& person,
                                                            std::string_view sealed) const {
  if (sealed.size() < kSealedHeadBytes + kGcmTagBytes || sealed.size() > 2 * kMaxRecordBytes ||
      sealed.front() != kSealedFormat) {
    return absl::InvalidArgumentError("the bytes are not sealed");
  }
  // A person who comes back after an erasure has another key.
  const std::string* key = FindKey(state, person);
  if (key == nullptr || !key->starts_with(sealed.substr(1, kPersonKeyIdBytes))) {
    return std::nullopt;
  }
  std::optional<std::string> text =
      GcmDecrypt(key->substr(kPersonKeyIdBytes), sealed.substr(0, kSealedHeadBytes),
                 sealed.substr(kNonceOffset));
  if (!text) {
    return absl::InvalidArgumentError("the sealed bytes have been changed");
  }
  return text;
}

}  // namespace engine::inline libhalo
