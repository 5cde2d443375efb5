#include "api/spec_schema/unlisted_fields.h"

#include <algorithm>
#include <set>

#include <absl/strings/str_format.h>

namespace api {
namespace {

constexpr std::size_t kMaxUnlistedFields = 20;

class UnlistedFieldFinder {
 public:
  explicit UnlistedFieldFinder(const SchemaProgram& program) : program_(program) {}

  void Visit(std::vector<NodeId> ids, const JsonValue& value, const std::string& path) {
    if (!value.is_structured()) {
      return;
    }
    const Nodes nodes = WithAlternatives(std::move(ids));
    if (nodes.empty()) {
      return;
    }
    value.is_object() ? VisitObject(nodes, value.get_object(), path)
                      : VisitList(nodes, value.get_array(), path);
  }

  const std::vector<std::string>& found() const { return found_; }

 private:
  using Nodes = std::vector<const SchemaNode*>;

  // Adds all schemas that may describe the same value.
  Nodes WithAlternatives(std::vector<NodeId> pending) const {
    Nodes nodes;
    std::set<NodeId> seen = {kNoNode};
    while (!pending.empty()) {
      const NodeId id = pending.back();
      pending.pop_back();
      if (!seen.insert(id).second) {
        continue;
      }
      nodes.push_back(&program_.nodes[id]);
      if (const auto& others = nodes.back()->in_place) {
        others->ForEach([&pending](NodeId other) { pending.push_back(other); });
        std::erase(pending, others->not_this);
      }
    }
    return nodes;
  }

  static bool IsClosed(const Nodes& nodes) {
    bool lists_any = false;
    for (const SchemaNode* node : nodes) {
      const auto& rules = node->object;
      if (node->expects_unknown ||
          (rules && (rules->additional != kNoNode || rules->unevaluated != kNoNode))) {
        return false;
      }
      lists_any |= rules && !rules->properties.empty();
    }
    return lists_any;
  }

  // Adds the member's schemas, and returns whether the rules name the member.
  static bool AddSchemasOf(const ObjectRules& rules, std::string_view name,
                           std::vector<NodeId>& ids) {
    const std::size_t before = ids.size();
    if (const auto property = rules.properties.find(name); property != rules.properties.end()) {
      ids.push_back(property->second);
    }
    for (const auto& [pattern, id] : rules.patterns) {
      if (pattern.IsFoundIn(name)) {
        ids.push_back(id);
      }
    }
    if (ids.size() > before) {
      return true;
    }
    ids.push_back(rules.additional);
    return std::ranges::count(rules.required, name) > 0;
  }

  void VisitObject(const Nodes& nodes, const JsonObject& object, const std::string& path) {
    const bool is_closed = IsClosed(nodes);
    for (const auto& member : object) {
      const std::string_view name = member.key();
      std::vector<NodeId> ids;
      bool is_listed = false;
      for (const SchemaNode* node : nodes) {
        is_listed |= node->object && AddSchemasOf(*node->object, name, ids);
      }
      const std::string inner = absl::StrFormat("%s.%s", path, name);
      if (is_closed && !is_listed && found_.size() < kMaxUnlistedFields) {
        found_.push_back(inner);
      }
      Visit(std::move(ids), member.value(), inner);
    }
  }

  void VisitList(const Nodes& nodes, const JsonArray& list, const std::string& path) {
    for (std::size_t i = 0; i < list.size(); ++i) {
      std::vector<NodeId> ids;
      for (const SchemaNode* node : nodes) {
        if (const auto& rules = node->array) {
          ids.push_back(i < rules->prefix.size() ? rules->prefix[i] : rules->rest);
        }
      }
      Visit(std::move(ids), list[i], absl::StrFormat("%s.%d", path, i));
    }
  }

  const SchemaProgram& program_;
  std::vector<std::string> found_;
};

}  // namespace

std::vector<std::string> FindUnlistedFields(const SpecSchema& schema, const JsonValue& spec) {
  UnlistedFieldFinder finder(schema.program());
  finder.Visit({schema.program().root}, spec, "spec");
  return finder.found();
}

}  // namespace api
