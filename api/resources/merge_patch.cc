#include "api/resources/merge_patch.h"

#include <utility>

#include "api/common/json_fields.h"
#include "api/resources/spec_check.h"
#include "engine/base/text.h"
#include "projections/resources/state.h"

namespace api {
namespace {

void MergeInto(JsonValue& value, const JsonValue& patch) {
  if (!patch.is_object()) {
    value = patch;
    return;
  }
  JsonObject& object = value.is_object() ? value.get_object() : value.emplace_object();
  for (const auto& member : patch.get_object()) {
    if (member.value().is_null()) {
      object.erase(member.key());
    } else {
      MergeInto(object[member.key()], member.value());
    }
  }
}

JsonValue TargetsByType(const std::vector<projections::ReferenceState>& references) {
  JsonObject types;
  for (const auto& [type, targets] : projections::AsRequested(references)) {
    JsonArray& list = types[type].emplace_array();
    for (const projections::RequestedTarget& target : targets) {
      list.emplace_back(JsonObject{{"id", target.id}, {"kind", target.kind}});
    }
  }
  return types;
}

}  // namespace

PatchType PatchTypeOf(const Request& request) {
  const std::string_view header = request.Header("Content-Type").value_or("");
  const std::string type = engine::LowerCase(engine::Trim(header.substr(0, header.find(';'))));
  if (type == "application/merge-patch+json") {
    return PatchType::kMerge;
  }
  return type.find("-patch+") == std::string::npos ? PatchType::kReplace : PatchType::kUnsupported;
}

void MergeWithStored(const projections::ResourceEntry& target, JsonObject& patch) {
  const projections::ResourceState state = projections::StateOf(target.table());
  for (auto& member : patch) {
    const bool is_spec = EqualsIgnoreCase(member.key(), "spec");
    JsonValue stored;
    if (is_spec) {
      stored = ParseJson(SpecOf(&target), JsonNumbers::kExact).value.value_or(nullptr);
    } else if (EqualsIgnoreCase(member.key(), "labels")) {
      stored = JsonObjectOf(state.labels);
    } else if (EqualsIgnoreCase(member.key(), "references")) {
      stored = TargetsByType(state.references);
    }
    MergeInto(stored, member.value());
    // Null removes all labels or references, but a resource cannot be without a spec.
    if (stored.is_null() && !is_spec) {
      stored.emplace_object();
    }
    member.value() = std::move(stored);
  }
}

}  // namespace api
