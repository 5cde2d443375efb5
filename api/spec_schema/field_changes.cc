#include "api/spec_schema/field_changes.h"

#include <set>

#include "api/common/quoting.h"
#include "api/common/shortened.h"
#include "api/spec_schema/defaults.h"
#include "api/spec_schema/passwords.h"
#include "api/spec_schema/rule.h"
#include "api/spec_schema/rule_check.h"
#include "api/spec_schema/values.h"

namespace api {
namespace {

constexpr std::size_t kMaxFieldChanges = 100;

const Shape* RootShapeOf(const SpecSchema* schema) {
  return schema == nullptr || !schema->has_rules() ? nullptr : &schema->program().shapes->root();
}

bool HasDefault(const Shape* shape) {
  return shape != nullptr && !shape->default_value.is_null();
}

bool HasProperty(const Shape* shape, std::string_view name) {
  return shape != nullptr && shape->properties.contains(name);
}

}  // namespace

bool DropsRules(const SpecSchema& before, const SpecSchema& after) {
  if (!before.has_expressions() || !after.has_rules()) {
    return before.has_rules() && !after.has_rules();
  }
  const Shape nothing;
  std::vector pending = {std::pair(RootShapeOf(&before), RootShapeOf(&after))};
  std::set<std::pair<const Shape*, const Shape*>> seen;
  WorkBudget steps(kMaxStepsPerSpec);
  while (!pending.empty()) {
    const auto [old, found] = pending.back();
    pending.pop_back();
    const Shape& now = found == nullptr ? nothing : *found;
    if (old == nullptr || !seen.emplace(old, found).second) {
      continue;
    }
    const auto is_gone = [&now](const auto& rule) {
      return std::ranges::count(now.rules, rule->hash, &ValidationRule::hash) == 0;
    };
    // Schemas that are too large to compare may have lost a rule.
    if (!steps.Spend(1 + old->properties.size() + old->rules.size() * now.rules.size()) ||
        std::ranges::any_of(old->rules, is_gone)) {
      return true;
    }
    pending.emplace_back(old->items, now.items);
    pending.emplace_back(old->additional, now.additional);
    for (const auto& [name, property] : old->properties) {
      pending.emplace_back(property, now.Member(name));
    }
  }
  return false;
}

FieldChanges::FieldChanges(const SpecSchema* before, const SpecSchema* after,
                           schemas::SensitiveWords words)
    : before_(before), after_(after), words_(std::move(words)) {}

FieldChanges::Shapes FieldChanges::Shapes::Member(std::string_view name) const {
  return {before == nullptr ? nullptr : before->Member(name),
          after == nullptr ? nullptr : after->Member(name)};
}

void FieldChanges::Add(const JsonValue& spec) {
  ++specs_;
  path_ = {"spec"};
  steps_ = WorkBudget(kMaxStepsPerSpec);
  has_more_ = false;
  Visit({RootShapeOf(before_), RootShapeOf(after_)}, spec);
  specs_with_more_ += has_more_ || steps_.is_exceeded() ? 1U : 0U;
}

void FieldChanges::Visit(Shapes shapes, const JsonValue& value) {
  if ((shapes.before == nullptr && shapes.after == nullptr) || !steps_.Spend(1)) {
    return;
  }
  if (value.is_object()) {
    VisitObject(shapes, value.get_object());
  } else if (value.is_array()) {
    const Shapes items{shapes.before == nullptr ? nullptr : shapes.before->items,
                       shapes.after == nullptr ? nullptr : shapes.after->items};
    path_.emplace_back("*");
    for (const JsonValue& element : value.get_array()) {
      Visit(items, element);
    }
    path_.pop_back();
  }
}

void FieldChanges::VisitObject(Shapes shapes, const JsonObject& object) {
  for (const auto& member : object) {
    VisitMember(shapes, member.key(), member.value());
  }
  if (shapes.after == nullptr) {
    return;
  }
  for (const std::string_view name : shapes.after->defaulted) {
    if (!steps_.Spend(1 + name.size() / 16) || object.contains(name)) {
      continue;
    }
    const Shapes field = shapes.Member(name);
    if (const bool is_required = IsRequired(*shapes.after, name);
        is_required || ChangesDefault(field)) {
      path_.push_back(name);
      Count(Type::kDefaultMissing, field, is_required);
      path_.pop_back();
    }
  }
}

void FieldChanges::VisitMember(Shapes shapes, std::string_view name, const JsonValue& value) {
  const Shapes field = shapes.Member(name);
  const bool was_property = HasProperty(shapes.before, name);
  path_.push_back(was_property || HasProperty(shapes.after, name) ? name : "*");
  if (was_property && shapes.after != nullptr && field.after == nullptr) {
    Count(Type::kDropped, field);
  }
  if (was_property && HasDefault(field.before) && ChangesDefault(field) &&
      IsOldDefault(*field.before, value)) {
    Count(HasDefault(field.after) ? Type::kDefaultChanged : Type::kDefaultRemoved, field);
  }
  Visit(field, value);
  path_.pop_back();
}

bool FieldChanges::ChangesDefault(Shapes shapes) {
  if (!HasDefault(shapes.before) || !HasDefault(shapes.after)) {
    return HasDefault(shapes.before) != HasDefault(shapes.after);
  }
  return steps_.Spend(1 + shapes.before->default_bytes / 16) &&
         !EqualValues(shapes.before->default_value, shapes.after->default_value);
}

// A default is stored with the defaults of its own members.
bool FieldChanges::IsOldDefault(const Shape& shape, const JsonValue& value) {
  const auto [filled, is_new] = filled_defaults_.try_emplace(&shape, shape.default_value);
  if (is_new) {
    WorkBudget bytes(kMaxDefaultBytes);
    FillDefaults(shape, filled->second, bytes);
  }
  return EqualValues(value, filled->second);
}

bool FieldChanges::IsRequired(const Shape& object, std::string_view name) {
  return std::ranges::any_of(object.nodes, [&](NodeId id) {
    const auto& rules = after_->program().nodes[id].object;
    return steps_.Spend(1 + (rules ? rules->required.size() : 0)) && rules &&
           std::ranges::count(rules->required, name) > 0;
  });
}

// A field that is a secret in one of the schemas is hidden in both.
std::string FieldChanges::ShownDefault(const Shape* shape, Shapes shapes) const {
  if (!HasDefault(shape)) {
    return "";
  }
  const auto is_secret = [this](std::string_view name) {
    return schemas::IsSensitive(name, words_);
  };
  JsonValue shown =
      std::ranges::any_of(path_, is_secret) ? JsonValue(schemas::kHidden) : shape->default_value;
  for (const auto& [schema, field] :
       {std::pair(before_, shapes.before), std::pair(after_, shapes.after)}) {
    if (field != nullptr) {
      const JsonValue mask =
          schemas::MaskOf(shown, words_, PasswordsAt(*schema, field->nodes, shown));
      shown = schemas::Masked(std::move(shown), mask);
    }
  }
  return ShortenedToBytes(CanonicalJson(shown), 100);
}

void FieldChanges::Count(Type type, Shapes shapes, bool is_required) {
  const std::string path = JoinTexts(path_, ".");
  steps_.Spend(path.size() / 4);
  const std::pair key(ShortenedToBytes(path, 500), type);
  auto found = changes_.find(key);
  if (found == changes_.end()) {
    if (changes_.size() == kMaxFieldChanges) {
      has_more_ = true;
      return;
    }
    const Change first{ShownDefault(shapes.before, shapes), ShownDefault(shapes.after, shapes),
                       is_required};
    found = changes_.emplace(key, first).first;
  }
  Change& change = found->second;
  change.specs += std::exchange(change.last_spec, specs_) == specs_ ? 0U : 1U;
}

}  // namespace api
