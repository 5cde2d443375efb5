#include <algorithm>
#include <utility>

#include <absl/strings/str_format.h>

#include "api/common/yaml.h"
#include "api/main/entities.h"
#include "api/main/identity_yaml.h"
#include "api/main/settings.h"
#include "api/main/yaml_reader.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api {
namespace {

bool IsKnownKey(std::string_view key) {
  return std::ranges::any_of(AllSettings(),
                             [key](const Setting& setting) { return setting.key == key; });
}

bool IsSection(std::string_view key) {
  const std::string prefix = std::string(key) + ".";
  return std::ranges::any_of(
      AllSettings(), [&prefix](const Setting& setting) { return setting.key.starts_with(prefix); });
}

// A list of texts of a setting that takes several, as its flag has it: `a,b`.
absl::StatusOr<std::string> ListOf(std::string_view key, const YamlValue& node) {
  const auto setting = std::ranges::find(AllSettings(), key, &Setting::key);
  if (!setting->value.ends_with(",...")) {
    return AtLine(node, "expected a single value");
  }
  std::string list;
  ASSIGN_OR_RETURN(const std::vector<std::string> texts, YamlTexts(node));
  for (const std::string& text : texts) {
    list += (list.empty() ? "" : ",") + text;
  }
  return list;
}

// The deployer's document of schemas need not cover stock kinds that the deployer may never use.
absl::Status AddExtraEntities(const YamlValue& node, ConfigFile& file) {
  ASSIGN_OR_RETURN(const auto extra, ReadEntities(node));
  if (!file.entities) {
    file.entities = projections::Registry::Stock().entities();
    file.stock_entities = file.entities->size();
    for (projections::EntityDescriptor& stock : *file.entities) {
      stock.require_spec_schema = false;
    }
  }
  file.entities->insert(file.entities->end(), extra.begin(), extra.end());
  return absl::OkStatus();
}

absl::Status ReadKey(const std::string& key, const YamlValue& node, ConfigFile& file) {
  if (key == "entities") {
    ASSIGN_OR_RETURN(file.entities, ReadEntities(node));
  } else if (key == "extra_entities") {
    RETURN_IF_ERROR(node.is_null() ? absl::OkStatus() : AddExtraEntities(node, file));
  } else if (key == "server.jwt.configs") {
    ASSIGN_OR_RETURN(file.issuers, ReadIssuers(node));
  } else if (key == "server.tenant.dimensions") {
    ASSIGN_OR_RETURN(file.dimensions, ReadDimensions(node));
  } else if (IsKnownKey(key)) {
    ASSIGN_OR_RETURN(file.values[key], node.is_list() ? ListOf(key, node) : YamlText(node));
  } else {
    return AtLine(node, absl::StrFormat("unknown key %s", key));
  }
  return absl::OkStatus();
}

// Fails only if `section` itself is no map of distinct keys.
absl::Status ReadSection(const std::string& prefix, const YamlValue& section, ConfigFile& file,
                         Refusals& refusals) {
  if (section.is_null()) {
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(auto members, YamlMembers(section));
  // `extra_entities` comes last, because it adds to `entities` wherever that stands.
  std::ranges::stable_partition(members,
                                [](const auto& one) { return one.first != "extra_entities"; });
  for (const auto& [name, node] : members) {
    const std::string key = prefix.empty() ? name : absl::StrFormat("%s.%s", prefix, name);
    const absl::Status read = IsSection(key) && !IsKnownKey(key)
                                  ? ReadSection(key, node, file, refusals)
                                  : ReadKey(key, node, file);
    refusals.Add(read);
    if (!read.ok()) {
      file.refused_keys.insert(key);
    }
  }
  return absl::OkStatus();
}

}  // namespace

std::optional<ConfigFile> InspectConfigFile(const std::string& text, Refusals& refusals) {
  const absl::StatusOr<YamlValue> root = ReadYamlDocument(text);
  ConfigFile file;
  Refusals found;
  const absl::Status whole = root.ok() ? ReadSection("", *root, file, found) : root.status();
  found.Add(whole);
  for (const Refusals::Item& item : found.all()) {
    refusals.Add(absl::InvalidArgumentError(engine::MessageOf(item.why) + YamlHint(text)));
  }
  return whole.ok() ? std::optional(std::move(file)) : std::nullopt;
}

}  // namespace api
