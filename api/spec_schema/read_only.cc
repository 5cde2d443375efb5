#include "api/spec_schema/read_only.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

namespace api {
namespace {

// Returns `root` and the schemas that it includes through `$ref` and `allOf`.
std::set<NodeId> IncludedSchemas(const SchemaProgram& program, NodeId root, bool with_shared,
                                 WorkBudget& steps) {
  std::set<NodeId> found;
  std::vector<NodeId> pending = {root};
  while (!pending.empty() && steps.Spend(1)) {
    const NodeId id = pending.back();
    pending.pop_back();
    if (id == kNoNode || (id != root && !with_shared && program.nodes[id].is_shared)) {
      continue;
    }
    const auto& rules = program.nodes[id].in_place;
    if (found.insert(id).second && rules) {
      pending.push_back(rules->ref);
      pending.insert(pending.end(), rules->all_of.begin(), rules->all_of.end());
    }
  }
  return found;
}

std::set<std::string> ReadOnlyProperties(const SchemaProgram& program, NodeId object,
                                         WorkBudget& steps) {
  const auto is_read_only = [&program](NodeId id) { return program.nodes[id].read_only; };
  std::set<std::string> names;
  for (const NodeId part : IncludedSchemas(program, object, true, steps)) {
    if (!program.nodes[part].object) {
      continue;
    }
    for (const auto& [name, property] : program.nodes[part].object->properties) {
      if (std::ranges::any_of(IncludedSchemas(program, property, true, steps), is_read_only)) {
        steps.Spend(name.size() / 16);
        names.insert(name);
      }
    }
  }
  return names;
}

}  // namespace

void MakeReadOnlyOptional(SchemaProgram& program, WorkBudget& steps) {
  if (std::ranges::none_of(program.nodes, &SchemaNode::read_only)) {
    return;
  }
  for (std::size_t i = 0; i < program.nodes.size(); ++i) {
    const auto id = static_cast<NodeId>(i);
    const std::set<std::string> names = ReadOnlyProperties(program, id, steps);
    // A shared schema is also used elsewhere, where the property may be writable.
    for (const NodeId part : IncludedSchemas(program, id, false, steps)) {
      if (auto& rules = program.nodes[part].object) {
        std::erase_if(rules->required, [&names](const auto& name) { return names.contains(name); });
      }
    }
  }
}

}  // namespace api
