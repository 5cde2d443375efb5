#include "api/spec_schema/bundle.h"

#include <map>
#include <set>

#include <absl/strings/str_format.h>

#include "api/spec_schema/uri.h"

namespace api {
namespace {

std::string FragmentStep(std::string_view key) {
  std::string step;
  for (const char c : PointerStep(key)) {
    step += c == '%' || c == '#' || c == ' ' ? absl::StrFormat("%%%02X", c) : std::string(1, c);
  }
  return step;
}

class Bundler {
 public:
  Bundler(const SchemaProgram& program, const std::vector<SchemaPlace>& places)
      : root_(*places[program.root].schema) {
    for (NodeId id = 0; id < places.size(); ++id) {
      const auto& in_place = program.nodes[id].in_place;
      const JsonValue*& target = target_of_[places[id].schema];
      if (in_place && in_place->ref != kNoNode) {
        target = places[in_place->ref].schema;
        targets_[places[in_place->ref].pointer] = target;
        new_pointers_[target] = "";
      }
    }
  }

  JsonObject Run() {
    // The first copy of each part only finds out where the targets end up.
    Copy(root_, "#");
    std::map<std::string, const JsonValue*> definitions;
    for (const auto& [pointer, target] : targets_) {
      if (new_pointers_.at(target).empty()) {
        std::string name = pointer.substr(pointer.rfind('/') + 1);
        while (!definitions.emplace(name, target).second) {
          name += std::to_string(definitions.size());
        }
        Copy(*target, "#/$defs" + FragmentStep(name));
      }
    }
    JsonObject bundle = root_.is_object() ? Copy(root_, "#").as_object()
                                          : JsonObject{{"allOf", JsonArray(1, root_)}};
    JsonObject copies;
    for (const auto& [name, target] : definitions) {
      copies[name] = Copy(*target, "");
    }
    if (!copies.empty()) {
      bundle["$defs"] = std::move(copies);
    }
    return bundle;
  }

 private:
  JsonValue Copy(const JsonValue& value, const std::string& pointer) {
    if (const auto found = new_pointers_.find(&value);
        found != new_pointers_.end() && found->second.empty()) {
      found->second = pointer;
    }
    if (value.is_array()) {
      JsonArray copy;
      for (const JsonValue& element : value.get_array()) {
        copy.push_back(Copy(element, absl::StrFormat("%s/%d", pointer, copy.size())));
      }
      return copy;
    }
    if (!value.is_object()) {
      return value;
    }
    const auto schema = target_of_.find(&value);
    JsonObject copy;
    for (const auto& member : value.get_object()) {
      if (schema == target_of_.end() || !dropped_.contains(member.key())) {
        copy[member.key()] = Copy(member.value(), pointer + FragmentStep(member.key()));
      }
    }
    if (schema != target_of_.end() && schema->second != nullptr) {
      copy["$ref"] = new_pointers_.at(schema->second);
    }
    return copy;
  }

  const std::set<std::string_view> dropped_ = {"$anchor", "$defs",   "$dynamicAnchor",
                                               "$id",     "$schema", "definitions"};
  const JsonValue& root_;
  // Has every schema in use, with what its `$ref` names, or null.
  std::map<const JsonValue*, const JsonValue*> target_of_;
  // The order of pointers puts a schema before those inside it.
  std::map<std::string, const JsonValue*> targets_;
  std::map<const JsonValue*, std::string> new_pointers_;
};

}  // namespace

JsonObject BundleSchema(const SchemaProgram& program, const std::vector<SchemaPlace>& places,
                        SchemaDialect dialect) {
  JsonObject bundle = Bundler(program, places).Run();
  if (dialect == SchemaDialect::k202012) {
    bundle["$schema"] = kDialect202012;
  }
  return bundle;
}

}  // namespace api
