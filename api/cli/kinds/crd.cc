#include "api/cli/kinds/crd.h"

#include <algorithm>
#include <set>

#include <re2/re2.h>

#include "api/common/json_path.h"
#include "api/spec_schema/kind_definition.h"
#include "api/spec_schema/values.h"
#include "engine/base/guard.h"

namespace api::cli::kinds {
namespace {

constexpr char kValidations[] = "x-kubernetes-validations";

std::optional<JsonObject> RuleForSpec(const JsonValue& root_rule) {
  const std::optional<std::string> expression = RewriteForSpec(TextAt(root_rule, "rule"));
  if (!expression || FlagAt(root_rule, "optionalOldSelf")) {
    return std::nullopt;
  }
  JsonObject rule = MapAt(root_rule, "");
  rule["rule"] = *expression;
  // These two only shape the error, so the rule holds without them.
  rule.erase("messageExpression");
  rule.erase("fieldPath");
  if (const auto message = RewriteForSpec(TextAt(root_rule, "messageExpression"))) {
    rule["messageExpression"] = *message;
  }
  if (const std::string path = TextAt(root_rule, "fieldPath"); path.starts_with(".spec.")) {
    rule["fieldPath"] = path.substr(std::string_view(".spec").size());
  }
  return rule;
}

std::vector<std::string> PartsOutsideSpec(const JsonValue& root) {
  static const std::set<std::string> usual = {"apiVersion", "kind", "metadata", "spec", "status"};
  std::vector<std::string> parts;
  for (const auto& field : MapAt(root, "properties")) {
    if (const std::string name = field.key(); !usual.contains(name)) {
      parts.push_back("the field " + name);
    }
  }
  for (const auto& field : MapAt(root, "properties.metadata.properties")) {
    parts.push_back("the schema of metadata." + std::string(field.key()));
  }
  for (const std::string keyword : {"allOf", "anyOf", "oneOf", "not"}) {
    if (!ValueAt(root, keyword).is_null()) {
      parts.push_back("the root's " + keyword);
    }
  }
  return parts;
}

}  // namespace

std::optional<std::string> RewriteForSpec(std::string_view expression) {
  static const RE2 presence(R"(has\s*\(\s*(self|oldSelf)\s*\.\s*spec\s*\))");
  static const RE2 selection(R"((self|oldSelf)\s*\.\s*spec\b)");
  static const RE2 other_use(R"((?:\.\s*)?(?:self|oldSelf)\b)");
  // A token is a comment, a raw string, a string, a word, or any other character.
  static const RE2 token(
      R"re((?s)(//[^\n]*|[bB]?[rR](?:""".*?"""|'''.*?'''|"[^"]*"|'[^']*'))re"
      R"re(|"""(?:\\.|[^\\])*?"""|'''(?:\\.|[^\\])*?'''|"(?:\\.|[^\\"])*"|'(?:\\.|[^\\'])*')re"
      R"re(|\w+|.))re");
  std::string rewritten;
  bool tests_old = false;
  bool reads_old = false;
  for (re2::StringPiece rest(expression.data(), expression.size()); !rest.empty();) {
    std::string text;
    if (RE2::Consume(&rest, presence, &text)) {
      tests_old |= text == "oldSelf";
      text = "true";  // Every resource has a spec.
    } else if (RE2::Consume(&rest, selection, &text)) {
      reads_old |= text == "oldSelf";
    } else if (GUARD_AGAINST("cli.crd-root-rule", RE2::Consume(&rest, other_use)) ||
               !RE2::Consume(&rest, token, &text)) {
      return std::nullopt;
    }
    rewritten += text;
  }
  // A rule that lost its last `oldSelf` would also run on a create.
  if (rewritten.empty() || (tests_old && !reads_old)) {
    return std::nullopt;
  }
  return rewritten;
}

absl::StatusOr<ConvertedCrd> ConvertCrd(const JsonValue& crd) {
  if (TextAt(crd, "apiVersion") != "apiextensions.k8s.io/v1" ||
      TextAt(crd, "kind") != "CustomResourceDefinition") {
    return absl::InvalidArgumentError(
        "a document with apiVersion must be a CustomResourceDefinition of apiextensions.k8s.io/v1");
  }
  if (TextAt(crd, "spec.names.kind").empty() || TextAt(crd, "spec.names.plural").empty()) {
    return absl::InvalidArgumentError("the CRD needs spec.names.kind and spec.names.plural");
  }
  const JsonArray& versions = ListAt(crd, "spec.versions");
  const auto is_stored = [](const JsonValue& version) { return FlagAt(version, "storage"); };
  if (std::ranges::count_if(versions, is_stored) != 1) {
    return absl::InvalidArgumentError("exactly one version of the CRD must have `storage: true`");
  }
  const JsonValue& root =
      ValueAt(*std::ranges::find_if(versions, is_stored), "schema.openAPIV3Schema");
  if (!root.is_object()) {
    return absl::InvalidArgumentError("the CRD's stored version has no schema.openAPIV3Schema");
  }
  const JsonValue& spec = ValueAt(root, "properties.spec");
  for (const JsonValue* part : {&root, &spec}) {
    const JsonValue& rules = ValueAt(*part, kValidations);
    if ((!part->is_null() && !part->is_object()) || (!rules.is_null() && !rules.is_array())) {
      return absl::InvalidArgumentError(
          "the schema of spec must be a mapping, and x-kubernetes-validations a list");
    }
  }
  ConvertedCrd converted{{}, PartsOutsideSpec(root)};
  JsonObject schema = MapAt(spec, "");
  JsonArray rules = ListAt(spec, kValidations);
  for (const JsonValue& root_rule : ListAt(root, kValidations)) {
    if (std::optional<JsonObject> rule = RuleForSpec(root_rule)) {
      rules.emplace_back(*std::move(rule));
    } else {
      converted.omitted.push_back("the root's rule `" + TextAt(root_rule, "rule") + "`");
    }
  }
  if (!rules.empty()) {
    schema[kValidations] = std::move(rules);
  }
  converted.definition["kind"] = TextAt(crd, "spec.names.kind");
  converted.definition["plural"] = TextAt(crd, "spec.names.plural");
  converted.definition["schema"] = std::move(schema);
  return converted;
}

void RecordGroup(const JsonValue& crd, const JsonValue& live, JsonObject& definition) {
  JsonValue& schema = definition.at("schema");
  if (const std::string group = TextAt(crd, "spec.group");
      !group.empty() && !EqualValues(schema, ValueAt(live, "schema"))) {
    schema.get_object()[kCrdGroupKeyword] = group;
  }
}

}  // namespace api::cli::kinds
