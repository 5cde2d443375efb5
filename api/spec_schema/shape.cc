#include "api/spec_schema/shape.h"

#include "api/spec_schema/defaults.h"
#include "api/spec_schema/ignored_keywords.h"
#include "api/spec_schema/keywords.h"
#include "api/spec_schema/rule.h"
#include "api/spec_schema/rule_check.h"
#include "api/spec_schema/validator_run.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace api {
namespace {

constexpr std::size_t kMaxMergeSteps = 2'000'000;
constexpr std::size_t kMergeStepsPerShape = 20;

absl::Status ReadListType(const JsonObject& schema, const SchemaPlace& place, Shape& shape) {
  const JsonValue* type = schema.if_contains("x-kubernetes-list-type");
  const JsonValue* keys = schema.if_contains("x-kubernetes-list-map-keys");
  std::vector<std::string> names;
  if (keys != nullptr) {
    ASSIGN_OR_RETURN(names, TextsOf(*keys, place, "x-kubernetes-list-map-keys"));
  }
  if (type != nullptr && *type != "atomic" && *type != "set" && *type != "map") {
    return Wrong(place, "x-kubernetes-list-type must be atomic, set or map");
  }
  if ((type != nullptr && *type == "map") == names.empty()) {
    return Wrong(place, "the list type map and x-kubernetes-list-map-keys need each other");
  }
  if (type == nullptr || *type == "atomic") {
    return absl::OkStatus();
  }
  if (shape.list_type != ListType::kAtomic && shape.list_keys != names) {
    return Wrong(place, "another schema gives this list another type");
  }
  shape.list_type = names.empty() ? ListType::kSet : ListType::kMap;
  shape.list_keys = std::move(names);
  return absl::OkStatus();
}

class ShapeCompiler {
 public:
  ShapeCompiler(const std::vector<SchemaPlace>& places, SchemaDialect dialect,
                SchemaProgram& program)
      : places_(places), dialect_(dialect), program_(program) {}

  absl::Status Run() {
    ShapeOf({program_.root});
    // Linking a shape adds further ones.
    for (std::size_t next = 0; next < shapes_->all.size(); ++next) {
      RETURN_IF_ERROR(ReadKeywords(shapes_->all[next]));
      Link(shapes_->all[next]);
      RETURN_IF_ERROR(CheckSteps());
    }
    const std::set<const Shape*> uncorrelated = Uncorrelated();
    for (Shape& shape : shapes_->all) {
      RETURN_IF_ERROR(CheckListType(shape));
      for (const NodeId id : shape.nodes) {
        RETURN_IF_ERROR(AddRules(id, uncorrelated.contains(&shape), shape));
      }
      for (const auto& [name, property] : shape.properties) {
        if (!property->default_value.is_null()) {
          shape.defaulted.push_back(name);
        }
      }
    }
    program_.shapes = shapes_;
    return CheckDefaults();
  }

 private:
  absl::Status CheckSteps() const {
    return GUARD_AGAINST("schema.merge-steps", steps_.is_exceeded())
               ? absl::InvalidArgumentError("the schema is too large with $ref and allOf expanded")
               : absl::OkStatus();
  }

  // Returns the keywords that count.
  const JsonObject& KeywordsOf(NodeId id) const {
    const JsonObject* schema = places_[id].schema->if_object();
    return schema == nullptr || (dialect_ != SchemaDialect::k202012 && schema->contains("$ref"))
               ? no_keywords_
               : *schema;
  }

  const Shape* ShapeOf(std::vector<NodeId> pending) {
    std::vector<NodeId> nodes;
    std::set<NodeId> seen;
    for (std::size_t next = 0; next < pending.size() && steps_.Spend(1); ++next) {
      const NodeId id = pending[next];
      if (id == kNoNode || !seen.insert(id).second) {
        continue;
      }
      const auto& in_place = program_.nodes[id].in_place;
      if (in_place) {
        pending.push_back(in_place->ref);
        pending.insert(pending.end(), in_place->all_of.begin(), in_place->all_of.end());
      }
      // All plain references to a schema share its shape.
      if (!in_place || in_place->ref == kNoNode || KeywordsOf(id).size() > 1) {
        nodes.push_back(id);
      }
    }
    const Shape*& shape = known_[nodes];
    if (shape == nullptr) {
      steps_.Spend(kMergeStepsPerShape);
      shapes_->all.emplace_back().nodes = std::move(nodes);
      shape = &shapes_->all.back();
    }
    return shape;
  }

  absl::Status ReadKeywords(Shape& shape) {
    for (const NodeId id : shape.nodes) {
      const JsonObject& schema = KeywordsOf(id);
      shape.types &= program_.nodes[id].types;
      shape.is_nullable |= program_.nodes[id].nullable || places_[id].schema->is_bool();
      shape.is_embedded_resource |= schema.contains("x-kubernetes-embedded-resource");
      if (shape.format.empty()) {
        shape.format = TextIn(schema, "format");
      }
      if (const JsonValue* value = Present(schema, "default");
          value != nullptr && shape.default_value.is_null()) {
        shape.default_value = *value;
        shape.default_bytes = CanonicalJson(*value).size();
      }
      RETURN_IF_ERROR(ReadListType(schema, places_[id], shape));
      for (const std::string& key : shape.list_keys) {
        steps_.Spend(1 + key.size());
      }
    }
    shape.is_nullable |= dialect_ == SchemaDialect::k202012 && (shape.types & kNullType) != 0;
    steps_.Spend(shape.default_bytes + shape.format.size());
    return absl::OkStatus();
  }

  void Link(Shape& shape) {
    std::map<std::string, std::vector<NodeId>> properties;
    std::vector<const ObjectRules*> maps;
    std::vector<NodeId> additional;
    std::vector<NodeId> items;
    for (const NodeId id : shape.nodes) {
      const SchemaNode& node = program_.nodes[id];
      if (node.array && node.array->rest != kNoNode && node.array->prefix.empty()) {
        items.push_back(node.array->rest);
      }
      if (!node.object) {
        continue;
      }
      for (const auto& [name, property] : node.object->properties) {
        steps_.Spend(1 + name.size() / 16);
        properties[name].push_back(property);
      }
      if (const NodeId other = node.object->additional;
          other != kNoNode && node.object->patterns.empty() && places_[other].schema->is_object()) {
        maps.push_back(&*node.object);
        additional.push_back(other);
      }
    }
    for (auto& [name, nodes] : properties) {
      for (std::size_t i = 0; i < maps.size() && steps_.Spend(1); ++i) {
        if (!maps[i]->properties.contains(name)) {
          nodes.push_back(maps[i]->additional);
        }
      }
      shape.properties[name] = ShapeOf(std::move(nodes));
    }
    shape.additional = additional.empty() ? nullptr : ShapeOf(additional);
    shape.items = items.empty() ? nullptr : ShapeOf(items);
  }

  // Returns the shapes that occur in a list without keys, where no value has a predecessor.
  std::set<const Shape*> Uncorrelated() const {
    std::vector<const Shape*> pending;
    for (const Shape& shape : shapes_->all) {
      if (shape.list_type != ListType::kMap) {
        pending.push_back(shape.items);
      }
    }
    std::set<const Shape*> found;
    while (!pending.empty()) {
      const Shape* shape = pending.back();
      pending.pop_back();
      if (shape != nullptr && found.insert(shape).second) {
        pending.insert(pending.end(), {shape->items, shape->additional});
        for (const auto& [name, property] : shape->properties) {
          pending.push_back(property);
        }
      }
    }
    return found;
  }

  absl::Status CheckListType(const Shape& shape) const {
    if (shape.list_type != ListType::kAtomic && (shape.types & kArrayType) == 0) {
      return Wrong(places_[shape.nodes.front()], "only an array can have a list type");
    }
    std::set<std::string_view> seen;
    for (const std::string& key : shape.list_keys) {
      if (shape.items == nullptr || !shape.items->properties.contains(key) ||
          !seen.insert(key).second) {
        return Wrong(places_[shape.nodes.front()],
                     "x-kubernetes-list-map-keys must name different properties of the items");
      }
    }
    return absl::OkStatus();
  }

  absl::Status AddRules(NodeId id, bool is_uncorrelated, Shape& shape) {
    const JsonValue* list = Present(KeywordsOf(id), "x-kubernetes-validations");
    if (list == nullptr) {
      return absl::OkStatus();
    }
    if (!list->is_array()) {
      return Wrong(places_[id], "x-kubernetes-validations must be a list");
    }
    for (const JsonValue& entry : list->get_array()) {
      ASSIGN_OR_RETURN(const auto rule, rules_.Read(entry, places_[id]));
      steps_.Spend(1 + rule->bytes / 8);
      RETURN_IF_ERROR(CheckSteps());
      auto [cause, warning] = ReviewRule(*rule, shape);
      if (!warning.empty()) {
        AddFinding(program_.warnings, places_[id], "the rule `" + rule->name + "` " + warning);
      }
      if (cause.empty()) {
        // The shape may also occur outside such a list, so it keeps the rule.
        shape.rules.push_back(rule);
        shapes_->has_expressions = true;
        shapes_->has_transition_rules |= rule->uses_old_self;
        if (rule->uses_old_self && is_uncorrelated) {
          cause = "oldSelf has no value inside a list whose x-kubernetes-list-type is not map";
        }
      }
      if (!cause.empty()) {
        AddFinding(program_.unsupported, places_[id], "the rule `" + rule->name + "`: " + cause);
      }
    }
    return absl::OkStatus();
  }

  // All defaults together have the budgets of one spec.
  absl::Status CheckDefaults() const {
    WorkBudget bytes(kMaxDefaultBytes);
    WorkBudget keyword_steps(kMaxKeywordSteps);
    WorkBudget rule_steps(kMaxStepsPerSpec);
    for (const Shape& shape : shapes_->all) {
      if (shape.default_value.is_null()) {
        continue;
      }
      const SchemaPlace& place = places_[shape.nodes.front()];
      JsonValue value = shape.default_value;
      if (!FillDefaults(shape, value, bytes)) {
        return Wrong(place, "the defaults are too large or too deeply nested");
      }
      std::vector<SchemaError> errors;
      for (std::size_t i = 0; i < shape.nodes.size() && errors.empty(); ++i) {
        errors = CheckNode(program_, shape.nodes[i], value, "default", keyword_steps);
      }
      if (errors.empty()) {
        errors = CheckRules(shape, value, nullptr, "default", rule_steps);
      }
      if (!GUARD("schema.valid-default", errors.empty())) {
        return Wrong(place, errors.front().message);
      }
    }
    return absl::OkStatus();
  }

  const std::vector<SchemaPlace>& places_;
  const SchemaDialect dialect_;
  SchemaProgram& program_;
  const JsonObject no_keywords_ = {};
  const std::shared_ptr<SchemaShapes> shapes_ = std::make_shared<SchemaShapes>();
  std::map<std::vector<NodeId>, const Shape*> known_;
  RuleReader rules_;
  WorkBudget steps_{kMaxMergeSteps};
};

}  // namespace

absl::Status CompileShapes(const std::vector<SchemaPlace>& places, SchemaDialect dialect,
                           SchemaProgram& program) {
  return ShapeCompiler(places, dialect, program).Run();
}

}  // namespace api
