#include "api/spec_schema/rule_check.h"

#include <absl/container/flat_hash_set.h>

#include "api/common/shortened.h"
#include "api/spec_schema/rule.h"
#include "api/spec_schema/rule_values.h"
#include "api/spec_schema/unchanged.h"
#include "engine/base/guard.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"
#include "projections/cel/evaluator.h"

namespace api {
namespace {

namespace cel = projections::cel;

constexpr std::size_t kMaxRuleMessageBytes = 5120;
constexpr std::size_t kStepsToStartRule = 5;

class RuleRun {
 public:
  RuleRun(std::string_view name, WorkBudget& steps, const UnchangedValues* unchanged)
      : path_{name}, steps_(steps), unchanged_(unchanged) {}

  std::vector<SchemaError> Run(const Shape& shape, const JsonValue& value, const JsonValue* old) {
    Visit(shape, value, {old, true});
    return std::move(errors_);
  }

 private:
  struct Old {
    const JsonValue* value = nullptr;
    bool is_correlated = false;  // False inside a list without keys.
    bool is_unchanged = false;
  };

  void Visit(const Shape& shape, const JsonValue& value, Old old) {
    if (value.is_null()) {
      return;
    }
    if (old.value != nullptr && old.value->is_null()) {
      old.value = nullptr;
    }
    old.is_unchanged = old.is_unchanged || (unchanged_ != nullptr && unchanged_->Has(value));
    if (!shape.rules.empty()) {
      ApplyAll(shape, value, old);
    }
    if (value.is_array()) {
      VisitList(shape, value.get_array(), old);
    } else if (value.is_object()) {
      const JsonObject* before = old.value == nullptr ? nullptr : old.value->if_object();
      for (const auto& member : value.get_object()) {
        old.value = before == nullptr ? nullptr : before->if_contains(member.key());
        VisitPart(member.key(), shape.Member(member.key()), member.value(), old);
      }
    }
  }

  void VisitPart(std::string_view step, const Shape* shape, const JsonValue& value, Old old) {
    if (shape != nullptr && !is_over_) {
      path_.push_back(step);
      Visit(*shape, value, old);
      path_.pop_back();
    }
  }

  std::string KeyOf(const Shape& list, const JsonValue& element) {
    std::string key = ListKeyOf(list, element);
    Spend(1 + key.size() / 4);
    return key;
  }

  void VisitList(const Shape& shape, const JsonArray& list, Old old) {
    old.is_correlated = old.is_correlated && shape.list_type == ListType::kMap;
    absl::flat_hash_map<std::string, const JsonValue*> before;
    if (old.is_correlated && old.value != nullptr && old.value->is_array()) {
      for (std::size_t i = 0; i < old.value->get_array().size() && !is_over_; ++i) {
        before.emplace(KeyOf(shape, old.value->at(i)), &old.value->at(i));
      }
    }
    absl::flat_hash_set<std::string> seen;
    for (std::size_t i = 0; i < list.size() && !is_over_; ++i) {
      old.value = nullptr;
      if (shape.list_type != ListType::kAtomic) {
        const std::string key = KeyOf(shape, list[i]);
        if (!old.is_unchanged && !GUARD("schema.list-keys", seen.insert(key).second)) {
          Fail("duplicate entry " + key, {std::to_string(i)}, "unique");
        }
        if (const auto found = before.find(key); found != before.end()) {
          old.value = found->second;
        }
      }
      VisitPart(std::to_string(i), shape.items, list[i], old);
    }
  }

  void ApplyAll(const Shape& shape, const JsonValue& value, Old old) {
    const cel::Value self = values_.Of(value, &shape);
    const bool has_old = old.value != nullptr;
    const cel::Value old_self = has_old ? values_.Of(*old.value, &shape) : cel::Value();
    for (const auto& rule : shape.rules) {
      Spend(kStepsToStartRule);
      if (is_over_) {
        return;
      }
      if (old.is_unchanged && !rule->uses_old_self) {
        continue;
      }
      if (rule->has_optional_old_self && old.is_correlated) {
        Apply(*rule, {self, has_old ? cel::Value::Something(old_self) : cel::Value::Nothing()});
      } else if (has_old || !rule->uses_old_self) {
        Apply(*rule, {self, old_self});
      }
    }
  }

  void Apply(const ValidationRule& rule, const std::vector<cel::Value>& variables) {
    const absl::StatusOr<cel::Value> result = Evaluate(rule.condition, variables);
    if (!result.ok() || result->kind() != cel::Value::Kind::kBool) {
      Fail("cannot evaluate the rule `" + rule.name +
           "`: " + (result.ok() ? "it gives no boolean" : engine::MessageOf(result.status())));
      is_over_ = is_over_ || absl::IsResourceExhausted(result.status());
    } else if (!GUARD("schema.rule", result->boolean())) {
      Fail(MessageFor(rule, variables), rule.field_path, rule.constraint);
    }
  }

  std::string MessageFor(const ValidationRule& rule, const std::vector<cel::Value>& variables) {
    if (rule.message_expression) {
      const cel::Value made = Evaluate(*rule.message_expression, variables).value_or(cel::Value());
      if (made.kind() == cel::Value::Kind::kText && !engine::Trim(made.text()).empty() &&
          made.text().find_first_of("\r\n") == std::string::npos) {
        return made.text();
      }
    }
    return rule.message.empty() ? "failed rule: " + rule.name : rule.message;
  }

  absl::StatusOr<cel::Value> Evaluate(const cel::Expression& expression,
                                      const std::vector<cel::Value>& variables) {
    std::size_t left = kMaxStepsPerRule;
    auto result = cel::Evaluate(expression, variables, left);
    Spend(kMaxStepsPerRule - left);
    return result;
  }

  void Spend(std::size_t steps) {
    if (!GUARD("schema.spec-steps", steps_.Spend(steps))) {
      Fail("the rules take too many steps for one spec");
      is_over_ = true;
    }
  }

  void Fail(const std::string& what, const std::vector<std::string>& below = {},
            const std::string& constraint = "") {
    if (is_over_) {
      return;
    }
    std::string path;
    for (const std::string_view step : path_) {
      path.append(path.empty() ? "" : ".").append(step);
    }
    for (const std::string& step : below) {
      path.append(".").append(step);
    }
    path = ShortenedToBytes(path, kMaxRuleMessageBytes);
    errors_.push_back(
        {path, path + ": " + ShortenedToBytes(what, kMaxRuleMessageBytes), constraint});
    is_over_ = errors_.size() == kMaxSchemaErrors;
  }

  std::vector<std::string_view> path_;
  WorkBudget& steps_;
  const UnchangedValues* const unchanged_;
  RuleValues values_;
  std::vector<SchemaError> errors_;
  bool is_over_ = false;
};

}  // namespace

std::vector<SchemaError> CheckRules(const Shape& shape, const JsonValue& value,
                                    const JsonValue* old, std::string_view name, WorkBudget& steps,
                                    const UnchangedValues* unchanged) {
  return RuleRun(name, steps, unchanged).Run(shape, value, old);
}

}  // namespace api
