#include "api/spec_schema/passwords.h"

#include <algorithm>
#include <array>
#include <deque>
#include <map>
#include <set>

#include "api/common/json_path.h"
#include "api/common/shortened.h"
#include "api/spec_schema/compiler.h"
#include "api/spec_schema/rule_check.h"
#include "api/spec_schema/scalar_check.h"

namespace api {
namespace {

// The schemas that may apply to one value.
class ApplyingSchemas {
 public:
  explicit ApplyingSchemas(const SchemaProgram& program) : program_(program) {}

  void Add(NodeId id) {
    if (id != kNoNode && nodes_.insert(&program_.nodes[id]).second) {
      if (const auto& in_place = program_.nodes[id].in_place) {
        in_place->ForEach([this](NodeId other) { Add(other); });
      }
    }
  }

  const std::set<const SchemaNode*>& nodes() const { return nodes_; }

  bool Hides() const {
    return std::ranges::any_of(nodes_, [](const auto* node) { return HasPasswordFormat(*node); });
  }

  JsonValue MaskOf(const JsonValue& value) const {
    if (nodes_.empty()) {
      return nullptr;
    }
    if (Hides()) {
      return schemas::kHidden;
    }
    JsonObject mask;
    const auto add = [&mask](std::string_view key, JsonValue inner) {
      if (!inner.is_null()) {
        mask[key] = std::move(inner);
      }
    };
    for (const auto& member : MapAt(value, "")) {
      add(member.key(), OfMember(member.key()).MaskOf(member.value()));
    }
    const JsonArray& items = ListAt(value, "");
    for (std::size_t i = 0; i < items.size(); ++i) {
      add(std::to_string(i), OfItem(i).MaskOf(items[i]));
    }
    return mask.empty() ? JsonValue() : JsonValue(std::move(mask));
  }

  // Stands for the members that no schema lists and that match only `pattern`, or none if it is
  // null.
  ApplyingSchemas OfOtherMembers(const Pattern* pattern) const {
    return OfMember(std::nullopt, [pattern](const Pattern& one) {
      return pattern != nullptr && one.text() == pattern->text();
    });
  }

  ApplyingSchemas OfMember(std::string_view name) const {
    return OfMember(name, [name](const Pattern& pattern) { return pattern.IsFoundIn(name); });
  }

  template <class Matches>
  ApplyingSchemas OfMember(std::optional<std::string_view> name, const Matches& matches) const {
    ApplyingSchemas inner(program_);
    for (const SchemaNode* node : nodes_) {
      if (!node->object) {
        continue;
      }
      const auto& properties = node->object->properties;
      const auto property = name ? properties.find(*name) : properties.end();
      bool is_listed = property != properties.end();
      inner.Add(is_listed ? property->second : kNoNode);
      for (const auto& [pattern, id] : node->object->patterns) {
        if (matches(pattern)) {
          inner.Add(id);
          is_listed = true;
        }
      }
      if (!is_listed) {
        inner.Add(node->object->additional);
        inner.Add(node->object->unevaluated);
      }
    }
    return inner;
  }

  ApplyingSchemas OfItem(std::size_t index) const {
    ApplyingSchemas inner(program_);
    for (const SchemaNode* node : nodes_) {
      if (const auto& rules = node->array) {
        const bool is_listed = index < rules->prefix.size();
        inner.Add(is_listed ? rules->prefix[index] : rules->rest);
        inner.Add(is_listed ? kNoNode : rules->unevaluated);
        inner.Add(rules->contains);
      }
    }
    return inner;
  }

 private:
  const SchemaProgram& program_;
  std::set<const SchemaNode*> nodes_;
};

// One place in a spec, with what two schemas say about it.
struct ComparedField {
  std::string path;
  ApplyingSchemas before;
  ApplyingSchemas after;
};

// Passes to `add` each place inside the field that one of the schemas tells from the others.
template <class Add>
void AddInnerFields(const ComparedField& field, const Add& add) {
  const auto& [path, before, after] = field;
  add("*", before.OfOtherMembers(nullptr), after.OfOtherMembers(nullptr));
  for (const ApplyingSchemas* side : {&before, &after}) {
    for (const SchemaNode* node : side->nodes()) {
      for (std::size_t i = 0; node->array && i <= node->array->prefix.size(); ++i) {
        add("*", before.OfItem(i), after.OfItem(i));
      }
      if (!node->object) {
        continue;
      }
      for (const auto& [name, id] : node->object->properties) {
        add(name, before.OfMember(name), after.OfMember(name));
      }
      for (const auto& [pattern, id] : node->object->patterns) {
        add("*", before.OfOtherMembers(&pattern), after.OfOtherMembers(&pattern));
      }
    }
  }
}

// Each has a value of its field, or a list of them.
constexpr std::array kValueKeywords = {"default", "example", "const"};
constexpr std::array kValueListKeywords = {"examples", "enum"};

// Finds the secrets among the values that a schema gives for its fields.
class SchemaValueMasker {
 public:
  SchemaValueMasker(const JsonValue& schema, bool with_rules, const schemas::SensitiveWords& words)
      : words_(words) {
    const SchemaOptions options{.dialect = ValueAt(schema, "$schema").is_null()
                                               ? SchemaDialect::kOpenApi30
                                               : SchemaDialect::k202012,
                                .formats = true,
                                .rules = with_rules};
    SchemaIndex index(schema);
    const SchemaPlace root{&schema, "", "#"};
    if (index.Add(root, options.dialect).ok()) {
      const auto program = CompileSchema(index, root, options, &places_);
      hides_all_ = !program.ok() || !VisitFields(*program);
    }
  }

  // `part` is the schema, or anything in it.
  JsonValue MaskOf(const JsonValue& part) const {
    if (const auto found = masks_.find(&part); found != masks_.end()) {
      return found->second;
    }
    // A definition that nothing refers to is part of no field.
    const bool hides = hides_all_ || ValueAt(part, "format") == "password";
    JsonObject mask;
    const auto add = [&mask](std::string_view key, JsonValue inner) {
      if (!inner.is_null()) {
        mask[key] = std::move(inner);
      }
    };
    for (const auto& member : MapAt(part, "")) {
      const std::string_view key = member.key();
      const bool has_values =
          std::ranges::count(kValueKeywords, key) + std::ranges::count(kValueListKeywords, key) > 0;
      add(key, hides && has_values ? JsonValue(schemas::kHidden) : MaskOf(member.value()));
    }
    const JsonArray& items = ListAt(part, "");
    for (std::size_t i = 0; i < items.size(); ++i) {
      add(std::to_string(i), MaskOf(items[i]));
    }
    return mask.empty() ? JsonValue() : JsonValue(std::move(mask));
  }

 private:
  // Returns false if the schema is too large to look through.
  bool VisitFields(const SchemaProgram& program) {
    ApplyingSchemas root(program);
    root.Add(program.root);
    std::set<std::pair<std::set<const SchemaNode*>, bool>> seen;
    WorkBudget steps(16 * kMaxSchemaNodes);
    for (std::deque pending = {std::pair(root, false)}; !pending.empty() && !steps.is_exceeded();
         pending.pop_front()) {
      const ApplyingSchemas& field = pending.front().first;
      const bool is_secret = pending.front().second || field.Hides();
      for (const SchemaNode* node : field.nodes()) {
        const auto id = static_cast<std::size_t>(node - program.nodes.data());
        NoteValues(*places_[id].schema, field, is_secret, steps);
      }
      AddInnerFields({"", field, ApplyingSchemas(program)},
                     [&](const std::string& name, ApplyingSchemas inner, const auto& /*none*/) {
                       const bool hides = is_secret || schemas::IsSensitive(name, words_);
                       if (steps.Spend(field.nodes().size() + inner.nodes().size()) &&
                           seen.emplace(inner.nodes(), hides).second) {
                         pending.emplace_back(std::move(inner), hides);
                       }
                     });
    }
    return !steps.is_exceeded();
  }

  void NoteValues(const JsonValue& schema, const ApplyingSchemas& field, bool is_secret,
                  WorkBudget& steps) {
    const auto note = [&](const JsonValue& value) {
      if (value.is_null() || !steps.Spend(CanonicalJson(value).size() / 16 + 1)) {
        return;
      }
      const JsonValue mask = is_secret ? JsonValue(schemas::kHidden)
                                       : schemas::MaskOf(value, words_, field.MaskOf(value));
      // Fields that share a schema may hide different parts of its value.
      if (!mask.is_null() && masks_.try_emplace(&value, mask).first->second != mask) {
        masks_[&value] = schemas::kHidden;
      }
    };
    for (const char* keyword : kValueKeywords) {
      note(ValueAt(schema, keyword));
    }
    for (const char* keyword : kValueListKeywords) {
      std::ranges::for_each(ListAt(schema, keyword), note);
    }
  }

  const schemas::SensitiveWords& words_;
  std::vector<SchemaPlace> places_;  // There is one for each node.
  std::map<const JsonValue*, JsonValue> masks_;
  bool hides_all_ = true;
};

}  // namespace

bool HasPasswords(const SpecSchema* schema) {
  return schema != nullptr && std::ranges::any_of(schema->program().nodes, HasPasswordFormat);
}

JsonValue PasswordsIn(const SpecSchema* schema, const JsonValue& spec) {
  return HasPasswords(schema) ? PasswordsAt(*schema, {schema->program().root}, spec) : nullptr;
}

JsonValue PasswordsAt(const SpecSchema& schema, const std::vector<NodeId>& nodes,
                      const JsonValue& value) {
  ApplyingSchemas applying(schema.program());
  for (const NodeId id : nodes) {
    applying.Add(id);
  }
  return applying.MaskOf(value);
}

JsonValue MaskOfKind(const JsonValue& definition, const schemas::SensitiveWords& words) {
  JsonObject mask;
  if (const JsonValue& schema = ValueAt(definition, "schema");
      schema.is_object() && !words.empty()) {
    mask["schema"] =
        SchemaValueMasker(schema, FlagAt(definition, "schema_rules"), words).MaskOf(schema);
  }
  return mask;
}

std::string DroppedPassword(const SpecSchema* before, const SpecSchema* after) {
  if (!HasPasswords(before)) {
    return "";
  }
  ComparedField root{"spec", ApplyingSchemas(before->program()),
                     ApplyingSchemas((after == nullptr ? before : after)->program())};
  root.before.Add(before->program().root);
  root.after.Add(after == nullptr ? kNoNode : after->program().root);
  std::set<std::pair<std::set<const SchemaNode*>, std::set<const SchemaNode*>>> seen;
  WorkBudget steps(kMaxStepsPerSpec);
  for (std::deque<ComparedField> pending = {root}; !pending.empty(); pending.pop_front()) {
    const ComparedField& field = pending.front();
    if (field.after.Hides()) {
      continue;
    }
    // Schemas that are too large to compare may have lost a password.
    if (field.before.Hides() || steps.is_exceeded()) {
      return steps.is_exceeded() ? root.path : field.path;
    }
    AddInnerFields(field, [&](const std::string& name, ApplyingSchemas old, ApplyingSchemas now) {
      if (!old.nodes().empty() && seen.emplace(old.nodes(), now.nodes()).second) {
        steps.Spend(16 * (old.nodes().size() + now.nodes().size()));
        pending.push_back(
            {ShortenedToBytes(field.path + "." + name, 500), std::move(old), std::move(now)});
      }
    });
  }
  return "";
}

}  // namespace api
