#include "api/spec_schema/passwords.h"

#include <algorithm>
#include <deque>
#include <set>

#include "api/common/json_path.h"
#include "api/common/shortened.h"
#include "api/spec_schema/rule_check.h"
#include "schemas/mask.h"

namespace api {
namespace {

bool HasPasswordFormat(const SchemaNode& node) {
  const KubernetesFormat* format = node.scalar.kubernetes_format;
  return format != nullptr && format->name == "password";
}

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

bool HasPasswords(const SpecSchema* schema) {
  return schema != nullptr && std::ranges::any_of(schema->program().nodes, HasPasswordFormat);
}

}  // namespace

JsonValue PasswordsIn(const SpecSchema* schema, const JsonValue& spec) {
  if (!HasPasswords(schema)) {
    return nullptr;
  }
  ApplyingSchemas root(schema->program());
  root.Add(schema->program().root);
  return root.MaskOf(spec);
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
