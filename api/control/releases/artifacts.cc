#include "api/control/releases/artifacts.h"

#include <absl/strings/str_format.h>

#include "api/common/json.h"
#include "api/control/releases/bundle.h"
#include "api/identity/base64.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace api::releases {
namespace {

constexpr std::size_t kMaxPointerBytes = std::size_t{16} << 10;
constexpr std::size_t kMaxReleaseBytes = std::size_t{256} << 20;

struct ArtifactKind {
  const char* noun;
  const char* type;
  const char* content_path;  // Where the OCI manifest describes the signed content.
  const char* content_type;
};
constexpr ArtifactKind kPointerKind = {"pointer", "application/vnd.halos.pointer.v1", "/config",
                                       "application/vnd.halos.pointer.v1+json"};
constexpr ArtifactKind kReleaseKind = {"release", "application/vnd.halos.release.v1+tar",
                                       "/layers/0", "application/vnd.halos.release.layer.v1.tar"};

struct Artifact {
  Descriptor content;
  ArtifactSignatures signatures;
  bool has_more_layers = false;
};

// The object is empty if there is none at `path`.
JsonObject ObjectAt(const JsonParse& json, const char* path) {
  boost::system::error_code error;
  const JsonValue* value = json.ok() ? json.value->find_pointer(path, error) : nullptr;
  return value != nullptr && value->is_object() ? value->get_object() : JsonObject();
}

std::optional<std::uint64_t> UnsignedIn(const JsonObject& object, const char* member) {
  const JsonValue* value = Present(object, member);
  if (value == nullptr || !(value->is_uint64() || (value->is_int64() && value->get_int64() >= 0))) {
    return std::nullopt;
  }
  return value->to_number<std::uint64_t>();
}

absl::StatusOr<Artifact> ParseArtifact(std::string_view manifest, const ArtifactKind& kind) {
  const JsonParse json = ParseJson(manifest);
  const JsonObject content = ObjectAt(json, kind.content_path);
  if (TextIn(ObjectAt(json, ""), "artifactType") != kind.type ||
      TextIn(content, "mediaType") != kind.content_type) {
    return absl::DataLossError(absl::StrFormat("the %s must have the artifactType %s and hold %s",
                                               kind.noun, kind.type, kind.content_type));
  }
  const JsonObject annotations = ObjectAt(json, "/annotations");
  ArtifactSignatures signatures = {{TextIn(annotations, "dev.halos.signature.type"),
                                    TextIn(annotations, "dev.halos.signature")}};
  // While a company changes its key, the other key adds its signature.
  for (const std::string algorithm : {"ed25519", "ecdsa-p256-sha256"}) {
    if (const std::string name = "dev.halos.signature." + algorithm; annotations.contains(name)) {
      signatures.emplace(algorithm, TextIn(annotations, name));
    }
  }
  return Artifact{{TextIn(content, "digest"), UnsignedIn(content, "size").value_or(0)},
                  std::move(signatures),
                  !ObjectAt(json, "/layers/1").empty()};
}

// Returns the signature that `key` made. Only those that name the key's algorithm count.
absl::StatusOr<std::string> SignatureBy(const VerifyingKey& key, const std::string& message,
                                        const ArtifactSignatures& signatures, const char* noun) {
  const auto [first, last] = signatures.equal_range(key.Algorithm());
  for (auto each = first; each != last; ++each) {
    if (key.Verifies(message, DecodeBase64(each->second).value_or(""))) {
      return each->second;
    }
  }
  return absl::DataLossError(
      first == last ? absl::StrFormat("the %s has no %s signature", noun, key.Algorithm())
                    : absl::StrFormat("the %s's signature does not match the release key", noun));
}

}  // namespace

absl::StatusOr<std::optional<SignedPointer>> FetchPointer(Registry& registry,
                                                          const std::string& name,
                                                          const FetchLimit& limit) {
  const absl::StatusOr<std::string> manifest = registry.Tagged("ring-" + name + ".pointer", limit);
  if (absl::IsNotFound(manifest.status())) {
    return std::nullopt;
  }
  RETURN_IF_ERROR(manifest.status());
  ASSIGN_OR_RETURN(const Artifact artifact, ParseArtifact(*manifest, kPointerKind));
  ASSIGN_OR_RETURN(std::string blob, registry.Blob(artifact.content, kMaxPointerBytes, limit));
  return SignedPointer{artifact.signatures, std::move(blob)};
}

absl::StatusOr<Pointer> VerifyPointer(const SignedPointer& signed_pointer, const VerifyingKey& key,
                                      const std::string& name) {
  const std::string message = "halos.pointer.v1 " + DigestOf(signed_pointer.blob);
  const auto signature = SignatureBy(key, message, signed_pointer.signatures, kPointerKind.noun);
  if (!GUARD("releases.pointer-signature", signature.ok())) {
    return signature.status();
  }
  const JsonObject fields = ObjectAt(ParseJson(signed_pointer.blob), "");
  const auto seq = UnsignedIn(fields, "seq");
  const auto issued_at = engine::ParseTimestamp(TextIn(fields, "issuedAt"));
  const auto expires_at = engine::ParseTimestamp(TextIn(fields, "expiresAt"));
  if (!seq || !issued_at || !expires_at || !IsDigest(TextIn(fields, "digest"))) {
    return absl::DataLossError("the pointer lacks a valid digest, seq, issuedAt or expiresAt");
  }
  const std::string ring = TextIn(fields, "ring");
  if (!GUARD("releases.pointer-ring", ring == name)) {
    return absl::DataLossError(
        absl::StrFormat("the pointer belongs to the ring \"%s\", not to \"%s\"", ring, name));
  }
  return Pointer{
      .org = TextIn(fields, "org"),
      .ring = ring,
      .digest = TextIn(fields, "digest"),
      .manifest = {TextIn(fields, "manifest"), UnsignedIn(fields, "manifestSize").value_or(0)},
      .seq = *seq,
      .issued_at = *issued_at,
      .expires_at = *expires_at,
      .signature = signature.value_or("")};
}

absl::StatusOr<std::vector<std::string>> FetchChannels(Registry& registry, const VerifyingKey& key,
                                                       const Pointer& pointer,
                                                       const FetchLimit& limit) {
  ASSIGN_OR_RETURN(const std::string manifest, registry.Manifest(pointer.manifest, limit));
  ASSIGN_OR_RETURN(const Artifact release, ParseArtifact(manifest, kReleaseKind));
  if (GUARD_AGAINST("releases.release-layer",
                    release.has_more_layers || release.content.digest != pointer.digest)) {
    return absl::DataLossError("the release must have one layer, with the pointer's digest");
  }
  const auto signature =
      SignatureBy(key, release.content.digest, release.signatures, kReleaseKind.noun);
  if (!GUARD("releases.release-signature", signature.ok())) {
    return signature.status();
  }
  ASSIGN_OR_RETURN(const std::string tar, registry.Blob(release.content, kMaxReleaseBytes, limit));
  return ChannelsInBundle(tar, pointer.ring);
}

}  // namespace api::releases
