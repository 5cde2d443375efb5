#include "api/cli/resources/defaults.h"

#include "api/cli/resources/differences.h"
#include "api/common/json_path.h"

namespace api::cli::resources {

JsonObject SpecDefaults::Expected(const Node& node) {
  JsonObject wanted = node.Wanted();
  JsonValue& spec = wanted.at("spec");
  // A spec that does not change gets no new defaults.
  if (!client_.may_apply_defaults() || node.live.is_null() ||
      JsonEquals(spec, ValueAt(node.live, "spec"))) {
    return wanted;
  }
  if (const KnownSchema& schema = SchemaOf(*node.kind); !schema) {
    FillByDryRun(node, spec);
  } else if (*schema != nullptr && !(*schema)->ApplyDefaults(spec).ok()) {
    return node.Wanted();
  }
  return wanted;
}

const SpecDefaults::KnownSchema& SpecDefaults::SchemaOf(const Kind& kind) {
  const auto [known, is_new] = schemas_.try_emplace(&kind);
  const JsonValue definition = is_new ? client_.DefinitionOf(kind) : JsonValue();
  if (FlagAt(definition, "schema_rules")) {
    if (auto schema = SpecSchema::Compile(ValueAt(definition, "schema"), /*with_rules=*/true);
        schema.ok()) {
      known->second = *std::move(schema);
    }
  } else if (!definition.is_null()) {
    known->second.emplace();
  }
  return known->second;
}

// It asks only if the live spec merely has more fields.
void SpecDefaults::FillByDryRun(const Node& node, JsonValue& spec) {
  const auto is_set = [](const JsonValue& change) { return MapAt(change, "").contains("after"); };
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
