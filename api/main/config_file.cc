#include <algorithm>
#include <exception>
#include <utility>

#include <absl/strings/str_format.h>
#include <yaml-cpp/yaml.h>

#include "api/common/text_file.h"
#include "api/main/entities.h"
#include "api/main/identity_yaml.h"
#include "api/main/settings.h"
#include "api/main/yaml_reader.h"
#include "api/spec_schema/yaml.h"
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
absl::StatusOr<std::string> ListOf(std::string_view key, const YAML::Node& node) {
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
absl::Status AddExtraEntities(const YAML::Node& node, ConfigFile& file) {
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

absl::Status ReadSection(const std::string& prefix, const YAML::Node& section, ConfigFile& file) {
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
      ASSIGN_OR_RETURN(file.values[key], node.IsSequence() ? ListOf(key, node) : YamlText(node));
    } else if (IsSection(key)) {
      if (!node.IsNull()) {
        RETURN_IF_ERROR(ReadSection(key, node, file));
      }
    } else if (key != "extra_entities") {
      return AtLine(node, absl::StrFormat("unknown key %s", key));
    }
  }
  // It comes last, because it adds to `entities` wherever that stands.
  const YAML::Node extra = section["extra_entities"];
  return prefix.empty() && extra && !extra.IsNull() ? AddExtraEntities(extra, file)
                                                    : absl::OkStatus();
}

absl::StatusOr<ConfigFile> ParseConfigYaml(const std::string& text) {
  try {
    const YAML::Node root = LoadOneYamlDocument(text);
    ConfigFile file;
    if (!root.IsNull()) {
      RETURN_IF_ERROR(ReadSection("", root, file));
    }
    return file;
  } catch (const YAML::Exception& error) {
    return absl::InvalidArgumentError(
        absl::StrFormat("line %d: %s", error.mark.line + 1, error.msg));
  }
}

// Text that was copied from a web page has such spaces, and YAML reads them as letters.
std::string NoBreakSpaceHint(std::string_view text) {
  const std::size_t at = text.find("\xC2\xA0");
  return at == std::string_view::npos
             ? ""
             : absl::StrFormat(" (line %d has a no-break space)",
                               std::ranges::count(text.substr(0, at), '\n') + 1);
}

const char* MarkdownFenceHint(std::string_view text) {
  return text.starts_with("```") ? " (remove the ``` lines, which belong to Markdown)" : "";
}

}  // namespace

absl::StatusOr<ConfigFile> ParseConfigFile(const std::string& text) {
  // YAML allows CR alone as a line end; the parser would see one long line.
  std::string lines = text;
  if (lines.find('\n') == std::string::npos) {
    std::ranges::replace(lines, '\r', '\n');
  }
  absl::StatusOr<ConfigFile> file = ParseConfigYaml(lines);
  if (!file.ok()) {
    return absl::InvalidArgumentError(engine::MessageOf(file.status()) + TabHint(lines) +
                                      MarkdownFenceHint(lines) + NoBreakSpaceHint(lines));
  }
  return file;
}

}  // namespace api
