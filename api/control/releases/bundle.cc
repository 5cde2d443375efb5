#include "api/control/releases/bundle.h"

#include <algorithm>
#include <charconv>
#include <optional>

#include <absl/strings/str_format.h>

#include "api/common/json_path.h"
#include "engine/base/bytes.h"
#include "engine/base/sha256.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"

namespace api::releases {
namespace {

constexpr std::size_t kTarBlock = 512;
constexpr std::size_t kMaxBundleManifestBytes = std::size_t{1} << 20;
constexpr std::size_t kMaxChannels = 256;
constexpr std::size_t kMaxChannelLength = 100;

std::string_view TarField(std::string_view header, std::size_t offset, std::size_t size) {
  const std::string_view field = header.substr(offset, size);
  return field.substr(0, field.find('\0'));
}

bool IsManifestHeader(std::string_view header) {
  const std::string_view name = TarField(header, 0, 100);
  const std::string_view type = TarField(header, 156, 1);
  const bool has_folder =
      TarField(header, 257, 6) == "ustar" && !TarField(header, 345, 155).empty();
  return (name == "manifest.json" || name == "./manifest.json") && !has_folder &&
         (type.empty() || type == "0");
}

// The last entry of that name counts, as it does when the archive is unpacked. The caller has
// verified the archive's digest, so the headers' checksums would add nothing.
absl::StatusOr<std::string_view> ManifestInTar(std::string_view tar) {
  std::optional<std::string_view> manifest;
  while (tar.size() >= kTarBlock && tar.front() != '\0') {
    const std::string_view header = tar.substr(0, kTarBlock);
    tar.remove_prefix(kTarBlock);
    const std::string_view octal = engine::Trim(TarField(header, 124, 12));
    std::size_t size = 0;
    const auto [end, error] = std::from_chars(octal.begin(), octal.end(), size, 8);
    if (error != std::errc() || end != octal.end() || size > tar.size()) {
      return absl::DataLossError("the release is not a valid tar archive");
    }
    if (IsManifestHeader(header)) {
      manifest = tar.substr(0, size);
    }
    tar.remove_prefix(std::min(tar.size(), (size + kTarBlock - 1) / kTarBlock * kTarBlock));
  }
  if (!manifest) {
    return absl::DataLossError("the release has no manifest.json");
  }
  if (manifest->size() > kMaxBundleManifestBytes) {
    return absl::ResourceExhaustedError("manifest.json is larger than 1 MiB");
  }
  return *manifest;
}

// An absent list is empty.
absl::StatusOr<JsonArray> NamedObjectsIn(const JsonValue& object, const char* member) {
  const JsonValue* list = Present(object.get_object(), member);
  const auto is_named = [](const JsonValue& item) { return !TextAt(item, "name").empty(); };
  if (list != nullptr && !(list->is_array() && std::ranges::all_of(list->get_array(), is_named))) {
    return absl::DataLossError(
        absl::StrFormat("%s in manifest.json must be a list of objects with a name", member));
  }
  return list == nullptr ? JsonArray() : list->get_array();
}

}  // namespace

std::string ChannelName(const std::string& ring, const std::string& experiment,
                        const std::string& variant) {
  std::string name = absl::StrFormat("%s.x-%s.%s", ring, experiment, variant);
  if (name.size() <= kMaxChannelLength) {
    return name;
  }
  return absl::StrFormat("%s.x-%.20s", ring,
                         engine::ToHex(engine::Sha256Of(experiment + '\0' + variant)));
}

absl::StatusOr<std::vector<std::string>> ChannelsInBundle(std::string_view tar,
                                                          const std::string& ring) {
  ASSIGN_OR_RETURN(const std::string_view text, ManifestInTar(tar));
  const JsonParse json = ParseJson(text);
  if (!json.ok() || !json.value->is_object()) {
    return absl::DataLossError(json.ok() ? "manifest.json is not a JSON object"
                                         : "manifest.json cannot be parsed: " + json.error.message);
  }
  std::vector<std::string> channels;
  ASSIGN_OR_RETURN(const JsonArray experiments, NamedObjectsIn(*json.value, "experiments"));
  for (const JsonValue& experiment : experiments) {
    ASSIGN_OR_RETURN(const JsonArray variants, NamedObjectsIn(experiment, "variants"));
    if (channels.size() + variants.size() > kMaxChannels) {
      return absl::ResourceExhaustedError(
          absl::StrFormat("manifest.json names more than %d channels", kMaxChannels));
    }
    for (const JsonValue& variant : variants) {
      channels.push_back(ChannelName(ring, TextAt(experiment, "name"), TextAt(variant, "name")));
    }
  }
  return channels;
}

}  // namespace api::releases
