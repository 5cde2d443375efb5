// Reads the entries of `x-kubernetes-validations`. Never blocks.

#pragma once

#include "api/spec_schema/shape.h"
#include "projections/cel/expression.h"

namespace api {

// These limit the different rules of one schema.
inline constexpr std::size_t kMaxSchemaRules = 2000;
inline constexpr std::size_t kMaxRuleMemory = std::size_t{64} << 20;

// The expressions have the variables `self` and `oldSelf`. Immutable, so thread-safe.
struct ValidationRule {
  std::string name;        // The start of its text.
  std::uint64_t hash = 0;  // Of its whole text.
  std::size_t bytes = 0;   // The size of the entry as JSON.
  std::string fault;       // Why it cannot run anywhere, or empty.
  projections::cel::Expression condition;
  bool uses_old_self = false;
  bool has_optional_old_self = false;
  std::string message;
  std::optional<projections::cel::Expression> message_expression;
  std::vector<std::string> field_path;
  std::string constraint;  // As in SchemaError.
};

// Reads the rules of one schema, equal ones once. Thread-compatible.
class RuleReader {
 public:
  // Fails with kInvalidArgument for a malformed entry, or at a limit.
  absl::StatusOr<std::shared_ptr<const ValidationRule>> Read(const JsonValue& entry,
                                                             const SchemaPlace& place);

 private:
  projections::cel::Expression Parse(const std::string& source, std::string& fault);

  std::map<std::string, std::shared_ptr<const ValidationRule>> known_;
  WorkBudget memory_{kMaxRuleMemory};
};

struct RuleReview {
  std::string fault;    // Why the rule cannot run on values of the shape, or empty.
  std::string warning;  // What it does that is probably a mistake, or empty.
};
RuleReview ReviewRule(const ValidationRule& rule, const Shape& shape);

}  // namespace api
