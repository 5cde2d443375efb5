#include "api/spec_schema/defaults.h"

#include "engine/base/guard.h"

namespace api {
namespace {

bool LacksValue(const Shape* shape, const JsonValue& value) {
  return shape != nullptr && value.is_null() && !shape->is_nullable;
}

bool CopyDefault(const Shape& shape, std::size_t key_bytes, JsonValue& value, WorkBudget& bytes) {
  value = shape.default_value;
  return GUARD("schema.default-bytes", bytes.Spend(key_bytes + shape.default_bytes));
}

// Also visits values without a shape, because a default may have made them too deep.
bool FillAtDepth(const Shape* shape, JsonValue& value, std::size_t depth, WorkBudget& bytes) {
  if (LacksValue(shape, value) && !CopyDefault(*shape, 0, value, bytes)) {
    return false;
  }
  if (value.is_primitive()) {
    return true;
  }
  if (!GUARD("schema.default-depth", depth < kMaxJsonDepth)) {
    return false;
  }
  if (value.is_array()) {
    return std::ranges::all_of(value.get_array(), [&](JsonValue& element) {
      return FillAtDepth(shape == nullptr ? nullptr : shape->items, element, depth + 1, bytes);
    });
  }
  JsonObject& object = value.get_object();
  if (shape != nullptr) {
    for (const std::string_view name : shape->defaulted) {
      // A key has two quotes and a colon.
      if (!object.contains(name) &&
          !CopyDefault(*shape->Member(name), name.size() + 3, object[name], bytes)) {
        return false;
      }
    }
  }
  for (auto* member = object.begin(); member != object.end();) {
    const Shape* inner = shape == nullptr ? nullptr : shape->Member(member->key());
    if (!FillAtDepth(inner, member->value(), depth + 1, bytes)) {
      return false;
    }
    member = LacksValue(inner, member->value()) ? object.erase(member) : member + 1;
  }
  return true;
}

}  // namespace

bool FillDefaults(const Shape& shape, JsonValue& value, WorkBudget& bytes) {
  return FillAtDepth(&shape, value, 1, bytes);
}

}  // namespace api
