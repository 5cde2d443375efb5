#include "api/cli/resources/defaults.h"

#include "api/cli/core/terminal.h"
#include "api/cli/resources/differences.h"
#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "api/spec_schema/unlisted_fields.h"
#include "engine/base/status_macros.h"

namespace api::cli::resources {

JsonObject SpecDefaults::Expected(const Node& node) {
  JsonObject wanted = node.Wanted();
  JsonValue& spec = wanted.at("spec");
  // A spec that does not change gets no new defaults.
  if (node.live.is_null() || JsonEquals(spec, ValueAt(node.live, "spec"))) {
    return wanted;
  }
  if (const KnownSchema& schema = client_.SchemaOf(*node.kind); !schema) {
    FillByDryRun(node, spec);
  } else if (*schema != nullptr && (*schema)->has_rules()) {
    if (!(*schema)->ApplyDefaults(spec).ok()) {
      return node.Wanted();
    }
    // The server keeps a spec that it refuses if only the new defaults would change it.
    const JsonValue& stored = ValueAt(node.live, "spec");
    if (JsonValue filled = stored;
        !JsonEquals(stored, spec) && (*schema)->ApplyDefaults(filled).ok() &&
        JsonEquals(filled, spec) &&
        !(*schema)->CheckChange(spec, CanonicalJson(stored)).errors.empty()) {
      spec = stored;
    }
  }
  return wanted;
}

bool SpecDefaults::IsUnchanged(const Node& node) {
  return !node.live.is_null() && JsonEquals(WritablePart(node.live), Expected(node));
}

absl::Status SpecDefaults::CheckFieldsAreListed(const Node& node) {
  const auto schema = client_.SchemaOf(*node.kind).value_or(nullptr);
  if (schema == nullptr) {
    return absl::OkStatus();
  }
  const auto fields = FindUnlistedFields(*schema, ValueAt(node.document->value, "spec"));
  return fields.empty() ? absl::OkStatus()
                        : absl::FailedPreconditionError(
                              "the schema does not list " + Printable(JoinTexts(fields, ", ")) +
                              "; correct the document, or add `additionalProperties: true` to "
                              "that object in the kind's schema");
}

absl::Status SpecDefaults::Validate(const Node& node) {
  const auto schema = client_.SchemaOf(*node.kind).value_or(nullptr);
  const JsonValue& stored = ValueAt(node.live, "spec");
  JsonValue spec = Expected(node).at("spec");
  if (schema == nullptr || JsonEquals(spec, stored)) {
    return absl::OkStatus();
  }
  if (schema->has_rules()) {
    RETURN_IF_ERROR(schema->ApplyDefaults(spec));
  }
  std::vector<std::string> messages;
  for (const SchemaError& error :
       schema->CheckChange(spec, stored.is_null() ? "" : CanonicalJson(stored)).errors) {
    messages.push_back(error.message);
  }
  return messages.empty() ? absl::OkStatus()
                          : absl::FailedPreconditionError("the spec does not match the schema: " +
                                                          JoinTexts(messages, "; "));
}

// It asks only if the live spec has no other value in any wanted field.
void SpecDefaults::FillByDryRun(const Node& node, JsonValue& spec) {
  const auto is_set = [](const JsonValue& change) {
    return MapAt(change, "").contains("before") && MapAt(change, "").contains("after");
  };
  if (!client_.has_dry_runs() ||
      std::ranges::any_of(DifferencesOf(ValueAt(node.live, "spec"), spec), is_set)) {
    return;
  }
  JsonObject body;
  body["spec"] = spec;
  const auto reply = client_.Change("PATCH", PathOf(*node.kind, node.live) + "?dryRun=All", body);
  if (reply.ok() && ValueAt(reply->body, "spec").is_object()) {
    spec = ValueAt(reply->body, "spec");
  }
}

}  // namespace api::cli::resources
