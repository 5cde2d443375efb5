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

absl::Status ReadSection(const std::string& prefix, const YamlValue& section, ConfigFile& file) {
  ASSIGN_OR_RETURN(const auto members, YamlMembers(section));
  for (const auto& [name, node] : members) {
    const std::string key = prefix.empty() ? name : absl::StrFormat("%s.%s", prefix, name);
    if (key == "entities") {
      ASSIGN_OR_RETURN(file.entities, ReadEntities(node));
    } else if (key == "server.jwt.configs") {
      ASSIGN_OR_RETURN(file.issuers, ReadIssuers(node));
    } else if (key == "server.tenant.dimensions") {
      ASSIGN_OR_RETURN(file.dimensions, ReadDimensions(node));
    } else if (IsKnownKey(key)) {
      ASSIGN_OR_RETURN(file.values[key], node.is_list() ? ListOf(key, node) : YamlText(node));
    } else if (IsSection(key)) {
      if (!node.is_null()) {
        RETURN_IF_ERROR(ReadSection(key, node, file));
      }
    } else if (key != "extra_entities") {
      return AtLine(node, absl::StrFormat("unknown key %s", key));
    }
  }
  // It comes last, because it adds to `entities` wherever that stands.
  for (const auto& [name, node] : members) {
    if (prefix.empty() && name == "extra_entities" && !node.is_null()) {
      return AddExtraEntities(node, file);
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<ConfigFile> ParseConfigYaml(const std::string& text) {
  ASSIGN_OR_RETURN(const YamlValue root, ReadYamlDocument(text));
  ConfigFile file;
  if (!root.is_null()) {
    RETURN_IF_ERROR(ReadSection("", root, file));
  }
  return file;
}

}  // namespace

absl::StatusOr<ConfigFile> ParseConfigFile(const std::string& text) {
  absl::StatusOr<ConfigFile> file = ParseConfigYaml(text);
  if (!file.ok()) {
    return absl::InvalidArgumentError(engine::MessageOf(file.status()) + YamlHint(text));
  }
  return file;
}

}  // namespace api
