#include "api/cli/resources/differences.h"

#include <set>

#include <absl/strings/str_format.h>

#include "api/cli/terminal.h"
#include "api/common/json_path.h"
#include "api/common/terminal_text.h"
#include "engine/base/guard.h"

namespace api::cli::resources {
namespace {

const JsonValue* MemberOf(const JsonValue* value, const std::string& key) {
  return value == nullptr ? nullptr : MapAt(*value, "").if_contains(key);
}

// A null pointer is an absent field.
void AddDifferences(const std::string& path, const JsonValue* before, const JsonValue* after,
                    JsonArray& differences) {
  const bool has_both = before != nullptr && after != nullptr;
  std::set<std::string> keys;
  bool are_mappings = true;
  for (const JsonValue* side : {before, after}) {
    if (side != nullptr) {
      are_mappings = are_mappings && side->is_object();
      for (const auto& member : MapAt(*side, "")) {
        keys.emplace(member.key());
      }
    }
  }
  if (are_mappings && !keys.empty()) {
    const std::string prefix = path.empty() ? "" : path + ".";
    for (const std::string& key : keys) {
      AddDifferences(prefix + key, MemberOf(before, key), MemberOf(after, key), differences);
    }
  } else if (has_both && before->is_array() && after->is_array() &&
             before->get_array().size() == after->get_array().size()) {
    for (std::size_t i = 0; i < before->get_array().size(); ++i) {
      AddDifferences(absl::StrFormat("%s[%d]", path, i), &before->get_array()[i],
                     &after->get_array()[i], differences);
    }
  } else if (!has_both || !JsonEquals(*before, *after)) {
    JsonObject difference;
    difference["path"] = path;
    if (before != nullptr) {
      difference["before"] = *before;
    }
    if (after != nullptr) {
      difference["after"] = *after;
    }
    differences.emplace_back(std::move(difference));
  }
}

}  // namespace

JsonArray DifferencesOf(const JsonValue& before, const JsonValue& after) {
  JsonArray differences;
  AddDifferences("", &before, &after, differences);
  return differences;
}

JsonArray Masked(JsonArray differences, const schemas::SensitiveWords& words) {
  if (GUARD("cli.mask-differences", words.empty())) {
    return differences;
  }
  for (JsonValue& difference : differences) {
    const bool is_secret = schemas::IsSensitive(TextAt(difference, "path"), words);
    for (const char* side : {"before", "after"}) {
      if (JsonValue* value = difference.as_object().if_contains(side)) {
        const std::string text = is_secret ? std::string(schemas::kMaskedValue)
                                           : schemas::MaskJson(CanonicalJson(*value), words);
        *value = ParseJson(text, JsonNumbers::kNearest, /*allow_nul=*/true).value.value_or(nullptr);
      }
    }
  }
  return differences;
}

std::string SideOf(const JsonValue& difference, std::string_view side) {
  const JsonValue* value = MapAt(difference, "").if_contains(side);
  return value == nullptr ? "" : PrintableJson(CanonicalJson(*value));
}

void PrintDifferenceLines(const JsonArray& differences, std::ostream& out) {
  for (const JsonValue& difference : differences) {
    for (const auto& [sign, side] : {std::pair("- ", "before"), std::pair("+ ", "after")}) {
      if (const std::string value = SideOf(difference, side); !value.empty()) {
        out << sign << Printable(TextAt(difference, "path")) << ": " << value << "\n";
      }
    }
  }
}

}  // namespace api::cli::resources
