#include "api/spec_schema/rule.h"

#include <re2/re2.h>

#include "api/common/json_fields.h"
#include "api/common/shortened.h"
#include "api/spec_schema/keywords.h"
#include "api/spec_schema/rule_values.h"
#include "engine/base/guard.h"
#include "engine/base/status_message.h"
#include "projections/cel/parser.h"

namespace api {
namespace {

namespace cel = projections::cel;

// Reads a path such as `.a['b.c']`.
std::vector<std::string> ReadFieldPath(const JsonFields& fields) {
  static const auto* const step = new re2::RE2(R"(\.([^.\[\]]+)|\['((?:[^'\\]|\\.)*)'\])");
  static const auto* const escape = new re2::RE2(R"(\\(.))");
  const std::string text = fields.Text("fieldPath");
  re2::StringPiece rest(text);
  std::vector<std::string> names;
  for (std::string plain, quoted; re2::RE2::Consume(&rest, *step, &plain, &quoted);) {
    re2::RE2::GlobalReplace(&quoted, *escape, R"(\1)");
    names.push_back(plain + quoted);
  }
  if (!rest.empty()) {
    fields.Fail("fieldPath must have the form .a.b or .a['b']");
  }
  return names;
}

// Finds a field that an expression selects and the schema lacks. Inside has(), such a typo would
// turn the rule off unnoticed.
class FieldFinder {
 public:
  FieldFinder(const cel::Expression& expression, const Shape& self)
      : expression_(expression), variables_{{0, &self}, {1, &self}} {}

  std::string FindUnknown() {
    Visit(expression_.root);
    return unknown_;
  }

 private:
  // Returns the shape of the node's value, if it is known.
  const Shape* Visit(cel::NodeId id) {
    const cel::Node& node = expression_.nodes[id];
    if (node.kind == cel::NodeKind::kVariable) {
      return variables_[node.slot];
    }
    const Shape* first = node.parts.empty() ? nullptr : Visit(node.parts.front());
    const bool binds = first != nullptr && BindsElement(node);
    if (binds) {
      variables_[node.slot] = first->items;
    }
    for (std::size_t i = 1; i < node.parts.size(); ++i) {
      Visit(node.parts[i]);
    }
    if (binds) {
      variables_.erase(node.slot);
    }
    if (first != nullptr && node.kind == cel::NodeKind::kIndex) {
      return first->items;
    }
    if (first == nullptr ||
        (node.kind != cel::NodeKind::kSelect && node.kind != cel::NodeKind::kHas)) {
      return nullptr;
    }
    const Shape* field = first->Member(first->has_fields() ? PropertyOfField(node.literal.text())
                                                           : node.literal.text());
    if (field == nullptr && first->has_fields() && !first->is_embedded_resource) {
      unknown_ = node.literal.text();
    }
    return field;
  }

  static bool BindsElement(const cel::Node& node) {
    return node.kind == cel::NodeKind::kFold && !node.has_two_variables &&
           node.fold != cel::Fold::kOptMap && node.fold != cel::Fold::kOptFlatMap;
  }

  const cel::Expression& expression_;
  std::map<std::uint32_t, const Shape*> variables_;
  std::string unknown_;
};

}  // namespace

cel::Expression RuleReader::Parse(const std::string& source, std::string& fault) {
  auto parsed = cel::Parse(source, {"self", "oldSelf"});
  if (!parsed.ok()) {
    // The attempt may have compiled patterns, which repetitions and Unicode classes make costly.
    static const auto* const costly = new re2::RE2(R"((?s)(matches|find).*[{\\])");
    memory_.Spend(kMaxRuleMemory / (re2::RE2::PartialMatch(source, *costly) ? 16 : 256));
    fault = engine::MessageOf(parsed.status());
    return {};
  }
  memory_.Spend(cel::MemoryOf(*parsed));
  return *std::move(parsed);
}

absl::StatusOr<std::shared_ptr<const ValidationRule>> RuleReader::Read(const JsonValue& entry,
                                                                       const SchemaPlace& place) {
  const std::string json = CanonicalJson(entry);
  if (const auto found = known_.find(json); found != known_.end()) {
    return found->second;
  }
  if (!GUARD("schema.rule-count", known_.size() < kMaxSchemaRules)) {
    return Wrong(place, "the schema has more than 2,000 different rules");
  }
  const JsonFields fields(json);
  fields.RefuseUnknown(
      {"rule", "message", "messageExpression", "reason", "fieldPath", "optionalOldSelf"});
  const std::string source = fields.RequiredText("rule");
  ValidationRule rule;
  rule.name = ShortenedToBytes(source, 200);
  rule.bytes = json.size();
  rule.message = fields.Text("message");
  rule.field_path = ReadFieldPath(fields);
  const std::string reason = fields.Text("reason");
  rule.constraint = reason == "FieldValueRequired"    ? "required"
                    : reason == "FieldValueDuplicate" ? "unique"
                                                      : "";
  if (const std::string text = fields.Text("messageExpression"); !text.empty()) {
    rule.message_expression = Parse(text, rule.fault);
    rule.fault.insert(0, rule.fault.empty() ? "" : "messageExpression: ");
  }
  rule.condition = Parse(source, rule.fault);
  rule.uses_old_self = rule.fault.empty() && cel::UsesVariable(rule.condition, 1);
  rule.has_optional_old_self = fields.Bool("optionalOldSelf");
  if (!fields.fault().empty()) {
    return Wrong(place, "x-kubernetes-validations: " + fields.fault());
  }
  if (GUARD_AGAINST("schema.rule-memory", memory_.is_exceeded())) {
    return Wrong(place, "the schema's rules are too large together, or too many cannot be parsed");
  }
  return known_[json] = std::make_shared<const ValidationRule>(std::move(rule));
}

std::string WhyRuleCannotRun(const ValidationRule& rule, const Shape& shape) {
  if (!rule.fault.empty()) {
    return rule.fault;
  }
  const std::string unknown = FieldFinder(rule.condition, shape).FindUnknown();
  return unknown.empty() ? "" : "the schema has no field " + unknown;
}

}  // namespace api
