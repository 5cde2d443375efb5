#include "api/spec_schema/ignored_keywords.h"

#include <absl/strings/str_format.h>

#include "api/common/shortened.h"
#include "engine/base/guard.h"

namespace api {
namespace {

constexpr std::size_t kMaxUnsupportedListed = 200;

constexpr std::string_view kAnnotations =
    " $anchor $comment $defs $dynamicAnchor $id $schema components contentEncoding contentMediaType"
    " contentSchema definitions deprecated description discriminator example examples externalDocs"
    " id readOnly title writeOnly xml ";
constexpr std::string_view kKeywordsOfBoth =
    " $ref additionalProperties allOf anyOf default enum exclusiveMaximum exclusiveMinimum format"
    " items maxItems maxLength maxProperties maximum minItems minLength minProperties minimum"
    " multipleOf not oneOf pattern properties required type uniqueItems"
    " x-kubernetes-embedded-resource x-kubernetes-int-or-string x-kubernetes-list-map-keys"
    " x-kubernetes-list-type x-kubernetes-validations ";
constexpr std::string_view kKeywordsOf202012 =
    " const contains dependentRequired dependentSchemas else if maxContains minContains"
    " patternProperties prefixItems propertyNames then unevaluatedItems unevaluatedProperties ";

bool IsAmongKeywords(std::string_view key, std::string_view words) {
  return words.find(absl::StrFormat(" %s ", key)) != std::string_view::npos;
}

// Returns an empty text if the keyword applies or is only an annotation.
std::string_view WhyIgnored(std::string_view key, const JsonObject& schema, SchemaDialect dialect) {
  if (IsKeywordOf(dialect, key)) {
    return dialect != SchemaDialect::k202012 && key != "$ref" && schema.contains("$ref")
               ? "has no effect beside $ref; put the $ref into allOf"
               : "";
  }
  if (IsAmongKeywords(key, kKeywordsOf202012)) {
    return "needs the dialect 2020-12";
  }
  const bool is_extension = key.starts_with("x-") && !key.starts_with("x-kubernetes-valid") &&
                            !key.starts_with("x-kubernetes-list");
  return is_extension || IsAmongKeywords(key, kAnnotations) ? ""
                                                            : "is not a keyword of this dialect";
}

// Returns the keywords of `schema` that only a Shape applies.
std::vector<std::string> ShapeKeywordsIn(const JsonObject& schema) {
  std::vector<std::string> found;
  for (const std::string key : {"default", "x-kubernetes-list-type", "x-kubernetes-validations"}) {
    if (Present(schema, key) != nullptr && (key == "default" || schema.at(key) != "atomic")) {
      found.push_back(key);
    }
  }
  return found;
}

// Calls `visit` with each schema that `node` uses, and whether a Shape includes it.
template <class Visit>
void ForEachSubschema(const SchemaNode& node, const Visit& visit) {
  if (node.in_place) {
    InPlaceRules rest = *node.in_place;
    visit(std::exchange(rest.ref, kNoNode), true);
    for (const NodeId id : std::exchange(rest.all_of, {})) {
      visit(id, true);
    }
    rest.ForEach([&visit](NodeId id) { visit(id, false); });
  }
  if (node.array) {
    visit(node.array->rest, node.array->prefix.empty());
    visit(node.array->contains, false);
    visit(node.array->unevaluated, false);
    for (const NodeId id : node.array->prefix) {
      visit(id, false);
    }
  }
  if (node.object) {
    visit(node.object->additional, node.object->patterns.empty());
    visit(node.object->names, false);
    visit(node.object->unevaluated, false);
    for (const auto& [name, id] : node.object->properties) {
      visit(id, true);
    }
    for (const auto& [pattern, id] : node.object->patterns) {
      visit(id, false);
    }
  }
}

// Marks the schemas that are used below a keyword such as `anyOf`.
std::vector<bool> ConditionalSchemas(const SchemaProgram& program) {
  std::vector<bool> marked(program.nodes.size());
  std::vector<NodeId> pending;
  const auto mark = [&](NodeId id, bool is_included) {
    if (id != kNoNode && !is_included && !marked[id]) {
      marked[id] = true;
      pending.push_back(id);
    }
  };
  for (const SchemaNode& node : program.nodes) {
    ForEachSubschema(node, mark);
  }
  while (!pending.empty()) {
    const SchemaNode& node = program.nodes[pending.back()];
    pending.pop_back();
    ForEachSubschema(node, [&mark](NodeId id, bool /*is_included*/) { mark(id, false); });
  }
  return marked;
}

}  // namespace

bool IsKeywordOf(SchemaDialect dialect, std::string_view key) {
  return IsAmongKeywords(key, kKeywordsOfBoth) ||
         IsAmongKeywords(key, dialect == SchemaDialect::k202012 ? kKeywordsOf202012 : " nullable ");
}

void AddFinding(std::vector<std::string>& texts, const SchemaPlace& place, std::string_view cause) {
  if (texts.size() == kMaxUnsupportedListed) {
    texts.emplace_back("and more");
  } else if (GUARD_AGAINST("schema.names-unsupported", texts.size() < kMaxUnsupportedListed)) {
    std::string text =
        ShortenedToBytes(place.pointer, 500) + ": " + ShortenedToBytes(std::string(cause), 500);
    if (std::ranges::find(texts, text) == texts.end()) {
      texts.push_back(std::move(text));
    }
  }
}

void FindIgnoredKeywords(const std::vector<SchemaPlace>& places, const SchemaOptions& options,
                         SchemaProgram& program) {
  if (!options.rules) {
    return;
  }
  const std::vector<bool> is_conditional = ConditionalSchemas(program);
  for (NodeId id = 0; id < places.size(); ++id) {
    const JsonObject* schema = places[id].schema->if_object();
    if (schema == nullptr) {
      continue;
    }
    const auto add = [&](std::string_view key, std::string_view why) {
      if (!why.empty()) {
        AddFinding(program.unsupported, places[id], absl::StrFormat("%s %s", key, why));
      }
    };
    for (const auto& member : *schema) {
      if (!member.value().is_null() || member.key() == "const") {
        add(member.key(), WhyIgnored(member.key(), *schema, options.dialect));
      }
    }
    if (is_conditional[id]) {
      for (const std::string& key : ShapeKeywordsIn(*schema)) {
        add(key, "cannot apply below anyOf, oneOf, not or another conditional keyword");
      }
    }
    if (const auto* format = program.nodes[id].scalar.kubernetes_format;
        format != nullptr && format->accepts == nullptr) {
      add(format->name, "is a format that Halo cannot check");
    }
  }
}

}  // namespace api
