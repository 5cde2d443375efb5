// Finds what is valid YAML and unlikely to be meant: an octal number, two entries in one, a field
// that is blank or commented out. A slip changes no value of a document. Thread-safe; never blocks.

#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "api/policy/policy.h"
#include "api/policy/yaml_tree.h"

namespace api::policy {

// Adds the warnings of one file, whose `text` was parsed into `trees` and decoded into `documents`.
// Also notes in each document which fields are commented out.
void FindSlips(std::string_view file, std::string_view text, std::span<const YamlTree> trees,
               std::span<Document> documents, std::vector<Issue>& warnings);

// Whether the entry is what follows the comma in `{limitUSD: 20,000}`.
bool IsRestOfNumber(const YamlEntry& entry);

}  // namespace api::policy
