#include "api/spec_schema/passwords.h"

#include <algorithm>
#include <set>

#include "api/common/json_path.h"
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

  JsonValue MaskOf(const JsonValue& value) const {
    if (nodes_.empty()) {
      return nullptr;
    }
    if (std::ranges::any_of(nodes_, [](const auto* node) { return HasPasswordFormat(*node); })) {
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

 private:
  ApplyingSchemas OfMember(std::string_view name) const {
    ApplyingSchemas inner(program_);
    for (const SchemaNode* node : nodes_) {
      if (!node->object) {
        continue;
      }
      const auto property = node->object->properties.find(name);
      bool is_listed = property != node->object->properties.end();
      inner.Add(is_listed ? property->second : kNoNode);
      for (const auto& [pattern, id] : node->object->patterns) {
        if (pattern.IsFoundIn(name)) {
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

  const SchemaProgram& program_;
  std::set<const SchemaNode*> nodes_;
};

}  // namespace

JsonValue PasswordsIn(const SpecSchema* schema, const JsonValue& spec) {
  if (schema == nullptr || std::ranges::none_of(schema->program().nodes, HasPasswordFormat)) {
    return nullptr;
  }
  ApplyingSchemas root(schema->program());
  root.Add(schema->program().root);
  return root.MaskOf(spec);
}

}  // namespace api
