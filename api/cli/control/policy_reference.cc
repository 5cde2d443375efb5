// `halo policy reference` and `halo policy schema`.

#include <algorithm>

#include "api/cli/core/nouns.h"
#include "api/cli/core/terminal.h"
#include "api/policy/reference.h"

namespace api::cli {
namespace {

struct PolicyFormatFlags {};

// Gives each member and each nested entry a line, so that a diff of two schemas is short.
void PrintSchemaIndented(const JsonValue& value, const std::string& indent, std::ostream& out) {
  const std::string inner = indent + "  ";
  const char* separator = "\n";
  if (const JsonObject* object = value.if_object(); object != nullptr && !object->empty()) {
    out << "{";
    for (const auto& member : *object) {
      out << separator << inner << CanonicalJson(JsonValue(member.key())) << ": ";
      PrintSchemaIndented(member.value(), inner, out);
      separator = ",\n";
    }
    out << "\n" << indent << "}";
  } else if (value.is_array() && std::ranges::any_of(value.get_array(), [](const JsonValue& entry) {
               return entry.is_object();
             })) {
    out << "[";
    for (const JsonValue& entry : value.get_array()) {
      out << separator << inner;
      PrintSchemaIndented(entry, inner, out);
      separator = ",\n";
    }
    out << "\n" << indent << "]";
  } else {
    out << CanonicalJson(value);
  }
}

absl::Status FinishPolicyFormat(std::ostream& out) {
  return out.flush().good() ? absl::OkStatus()
                            : absl::DataLossError("the output could not be written");
}

absl::Status PolicyReference(const PolicyFormatFlags& /*flags*/, Format format, std::ostream& out) {
  if (format == Format::kJson) {
    JsonObject result;
    result["documents"] = policy::DescribeFields();
    PrintJsonLine(result, out);
  } else {
    out << policy::ReferencePage();
  }
  return FinishPolicyFormat(out);
}

absl::Status PolicySchema(const PolicyFormatFlags& /*flags*/, Format format, std::ostream& out) {
  if (format == Format::kJson) {
    out << CanonicalJson(policy::EditorSchema());
  } else {
    PrintSchemaIndented(policy::EditorSchema(), "", out);
  }
  out << "\n";
  return FinishPolicyFormat(out);
}

}  // namespace

void AddPolicyReference(Command& policy) {
  policy
      .AddCommand("reference", "print every field of the format, as Markdown",
                  "halo policy reference | grep budgets")
      .Bind(PolicyReference);
  policy
      .AddCommand("schema", "print the JSON Schema of the format, for editors",
                  "halo policy schema > policy.schema.json")
      .Bind(PolicySchema);
}

}  // namespace api::cli
