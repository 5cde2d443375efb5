#include "api/spec_schema/rule.h"

#include <absl/strings/str_format.h>
#include <re2/re2.h>

#include "api/common/json_fields.h"
#include "api/common/quoting.h"
#include "api/common/shortened.h"
#include "api/spec_schema/keywords.h"
#include "api/spec_schema/rule_values.h"
#include "engine/base/checksum.h"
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

// Returns the type of a literal as FieldTypes names it, or nothing for any other node and for null.
std::string_view LiteralType(const cel::Expression& expression, const cel::Node& node) {
  if (node.kind == cel::NodeKind::kOperator && node.function == cel::Function::kNegate) {
    return LiteralType(expression, expression.nodes[node.parts.front()]);
  }
  if (node.kind == cel::NodeKind::kList || node.kind == cel::NodeKind::kMap) {
    return node.kind == cel::NodeKind::kList ? "list" : "map";
  }
  if (node.kind != cel::NodeKind::kLiteral || node.literal.kind() == cel::Value::Kind::kNull) {
    return {};
  }
  return node.literal.is_number() ? "number" : node.literal.kind_name();
}

// Finds two mistakes that would turn a rule off unnoticed: a field that the schema lacks, as in
// has(), and a field that is compared with a literal of another type.
class FieldFinder {
 public:
  FieldFinder(const cel::Expression& expression, const Shape& self)
      : expression_(expression),
        variables_{{0, &self}, {1, &self}},
        shapes_(expression.nodes.size()) {}

  RuleReview Review() {
    Visit(expression_.root);
    return unknown_.empty() ? RuleReview{"", mismatch_}
                            : RuleReview{"the schema has no field " + unknown_, ""};
  }

 private:
  // Returns the shape of the node's value, if it is known.
  const Shape* Visit(cel::NodeId id) {
    const cel::Node& node = expression_.nodes[id];
    const Shape* shape = Resolve(node);
    shapes_[id] = node.kind == cel::NodeKind::kHas ? nullptr : shape;
    if (node.kind == cel::NodeKind::kOperator) {
      ReviewOperator(node);
    }
    return shape;
  }

  void ReviewOperator(const cel::Node& node) {
    using enum cel::Function;
    constexpr std::array kComparisons{kEqual,       kDiffer,  kLess,
                                      kLessOrEqual, kGreater, kGreaterOrEqual};
    const cel::NodeId left = node.parts.front();
    const cel::NodeId right = node.parts.back();
    if (std::ranges::count(kComparisons, node.function) > 0) {
      Compare(shapes_[left], right);
      Compare(shapes_[right], left);
    } else if (node.function == kIn && expression_.nodes[right].kind == cel::NodeKind::kList) {
      for (const cel::NodeId element : expression_.nodes[right].parts) {
        Compare(shapes_[left], element);
      }
    } else if (node.function == kIn && shapes_[right] != nullptr) {
      Compare(shapes_[right]->items, left);
    }
  }

  void Compare(const Shape* field, cel::NodeId other) {
    const std::string_view literal = LiteralType(expression_, expression_.nodes[other]);
    if (field == nullptr || literal.empty()) {
      return;
    }
    if (const std::vector<std::string_view> types = FieldTypes(*field);
        !types.empty() && std::ranges::count(types, literal) == 0) {
      mismatch_ = absl::StrFormat(
          "compares a field of type %s with a literal of type %s; values of different types are "
          "never equal and have no order",
          JoinTexts(types, " or "), literal);
    }
  }

  const Shape* Resolve(const cel::Node& node) {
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
  std::vector<const Shape*> shapes_;  // By node.
  std::string unknown_;
  std::string mismatch_;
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
  rule.hash = engine::Checksum64(source);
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

RuleReview ReviewRule(const ValidationRule& rule, const Shape& shape) {
  return rule.fault.empty() ? FieldFinder(rule.condition, shape).Review()
                            : RuleReview{rule.fault, ""};
}

}  // namespace api
