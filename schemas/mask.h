// Masks sensitive members in JSON that is shown to people: specs, labels and adapters' data.
//
// Thread-safe; never blocks.

#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace schemas {

// A member is sensitive if its name contains one of these lower-case words, in any case.
using SensitiveWords = std::vector<std::string>;

inline constexpr std::string_view kMaskedValue = "\"***\"";

// Reads a comma-separated list such as engine::kDefaultMaskedFields.
SensitiveWords ParseSensitiveWords(std::string_view list);

// Also true for the usual names of private keys, such as `sshKey`, unless `words` is empty.
bool IsSensitive(std::string_view name, const SensitiveWords& words);

// Replaces the whole value of each sensitive member, at any depth, by kMaskedValue.
// REQUIRES: `json` has no white space between its tokens.
std::string MaskJson(std::string_view json, const SensitiveWords& words);

}  // namespace schemas
