#include "api/cli/resources/differences.h"

#include <set>

#include <absl/strings/str_format.h>

#include "api/cli/core/terminal.h"
#include "api/common/json_path.h"
#include "api/common/terminal_text.h"
#include "api/spec_schema/passwords.h"
#include "engine/base/guard.h"

namespace api::cli::resources {
namespace {

// One side of a comparison.
struct Side {
  Side Member(const std::string& key) const {
    return {value == nullptr ? nullptr : MapAt(*value, "").if_contains(key),
            &schemas::MaskAt(*mask, key)};
  }
  Side Item(std::size_t index) const {
    return {&value->get_array()[index], &schemas::MaskAt(*mask, std::to_string(index))};
  }

  const JsonValue* value;  // It is null if the field is absent.
  const JsonValue* mask;
};

JsonObject DifferenceAt(const std::string& path, Side before, Side after) {
  // A field that has become a secret, or has stopped being one, is hidden on both sides.
  const bool is_secret = *before.mask == schemas::kHidden || *after.mask == schemas::kHidden;
  JsonObject difference;
  difference["path"] = path;
  for (const auto& [name, side] : {std::pair("before", before), std::pair("after", after)}) {
    if (side.value != nullptr) {
      difference[name] =
          is_secret ? JsonValue(schemas::kHidden) : schemas::Masked(*side.value, *side.mask);
    }
  }
  if (before.value != nullptr && after.value != nullptr &&
      JsonEquals(difference.at("before"), difference.at("after"))) {
    difference["hidden"] = true;
  }
  return difference;
}

void AddDifferences(const std::string& path, Side before, Side after, JsonArray& differences) {
  const bool has_both = before.value != nullptr && after.value != nullptr;
  std::set<std::string> keys;
  bool are_mappings = true;
  for (const JsonValue* side : {before.value, after.value}) {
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
      AddDifferences(prefix + key, before.Member(key), after.Member(key), differences);
    }
  } else if (has_both && before.value->is_array() && after.value->is_array() &&
             before.value->get_array().size() == after.value->get_array().size()) {
    for (std::size_t i = 0; i < before.value->get_array().size(); ++i) {
      AddDifferences(absl::StrFormat("%s[%d]", path, i), before.Item(i), after.Item(i),
                     differences);
    }
  } else if (!has_both || !JsonEquals(*before.value, *after.value)) {
    differences.emplace_back(DifferenceAt(path, before, after));
  }
}

}  // namespace

JsonArray DifferencesOf(const JsonValue& before, const JsonValue& after,
                        const JsonValue& mask_before, const JsonValue& mask_after) {
  JsonArray differences;
  AddDifferences("", {&before, &mask_before}, {&after, &mask_after}, differences);
  return differences;
}

JsonValue MaskOfResource(ResourceClient& client, std::string_view kind, const JsonValue& resource,
                         const MaskFlags& flags) {
  const schemas::SensitiveWords words = flags.words();
  if (GUARD("cli.mask-differences", words.empty())) {
    return nullptr;
  }
  const absl::StatusOr<const Kind*> known = client.FindKind(kind);
  const auto schema = known.ok() ? client.SchemaOf(**known).value_or(nullptr) : nullptr;
  JsonObject mask;
  // The name of a reference's type, such as `pull_secret`, does not make its target a secret.
  for (const char* part : {"spec", "labels"}) {
    const JsonValue& value = ValueAt(resource, part);
    mask[part] = schemas::MaskOf(
        value, words,
        part == std::string_view("spec") ? PasswordsIn(schema.get(), value) : nullptr);
  }
  return mask;
}

JsonArray MaskedDifferences(ResourceClient& client, std::string_view kind, const JsonValue& before,
                            const JsonValue& after, const MaskFlags& flags) {
  return JsonEquals(before, after)
             ? JsonArray()
             : DifferencesOf(before, after, MaskOfResource(client, kind, before, flags),
                             MaskOfResource(client, kind, after, flags));
}

const char* HiddenNote(const JsonValue& difference) {
  return FlagAt(difference, "hidden") ? " (a secret differs)" : "";
}

std::string SideOf(const JsonValue& difference, std::string_view side) {
  const JsonValue* value = MapAt(difference, "").if_contains(side);
  return value == nullptr ? "" : PrintableJson(CanonicalJson(*value));
}

void PrintDifferenceLines(const JsonArray& differences, std::ostream& out) {
  for (const JsonValue& difference : differences) {
    for (const auto& [sign, side] : {std::pair("- ", "before"), std::pair("+ ", "after")}) {
      if (const std::string value = SideOf(difference, side); !value.empty()) {
        out << sign << Printable(TextAt(difference, "path")) << ": " << value
            << (*sign == '+' ? HiddenNote(difference) : "") << "\n";
      }
    }
  }
}

}  // namespace api::cli::resources
