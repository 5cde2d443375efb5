#include "api/spec_schema/unchanged.h"

#include <absl/container/flat_hash_map.h>

#include "api/spec_schema/values.h"

namespace api {
namespace {

// Visits each value once, so the time is linear however deep the spec is.
class UnchangedFinder {
 public:
  explicit UnchangedFinder(WorkBudget& steps) : steps_(steps) {}

  // Returns whether the two are equal. `shape` may be null.
  bool Compare(const Shape* shape, const JsonValue& value, const JsonValue& old) {
    const std::size_t outside = found_.size();
    bool is_equal = false;
    if (value.is_object() && old.is_object()) {
      is_equal = CompareMembers(shape, value.get_object(), old.get_object());
    } else if (value.is_array() && old.is_array() && shape != nullptr &&
               shape->list_type == ListType::kMap) {
      is_equal = CompareItems(*shape, value.get_array(), old.get_array());
    } else {
      is_equal = EqualValues(value, old);
    }
    if (is_equal) {
      found_.resize(outside);
      found_.push_back(&value);
    }
    return is_equal;
  }

  const std::vector<const JsonValue*>& found() const { return found_; }

 private:
  bool CompareMembers(const Shape* shape, const JsonObject& object, const JsonObject& old) {
    bool is_equal = object.size() == old.size();
    for (const auto& member : object) {
      const JsonValue* before = old.if_contains(member.key());
      const Shape* inner = shape == nullptr ? nullptr : shape->Member(member.key());
      is_equal = before != nullptr && Compare(inner, member.value(), *before) && is_equal;
    }
    return is_equal;
  }

  bool CompareItems(const Shape& shape, const JsonArray& list, const JsonArray& old) {
    // A stored list may be older than its type. Items with equal keys are then matched in order.
    absl::flat_hash_map<std::string, std::vector<std::size_t>> places;
    for (std::size_t i = old.size(); i > 0 && !steps_.is_exceeded(); --i) {
      places[KeyOf(shape, old[i - 1])].push_back(i - 1);
    }
    bool is_equal = list.size() == old.size();
    for (std::size_t i = 0; i < list.size() && !steps_.is_exceeded(); ++i) {
      std::vector<std::size_t>& left = places[KeyOf(shape, list[i])];
      if (left.empty()) {
        is_equal = false;
        continue;
      }
      is_equal = Compare(shape.items, list[i], old[left.back()]) && is_equal;
      left.pop_back();
    }
    return is_equal && !steps_.is_exceeded();
  }

  std::string KeyOf(const Shape& list, const JsonValue& element) {
    std::string key = ListKeyOf(list, element);
    steps_.Spend(1 + key.size() / 4);
    return key;
  }

  WorkBudget& steps_;
  std::vector<const JsonValue*> found_;
};

}  // namespace

UnchangedValues FindUnchanged(const Shape& shape, const JsonValue& value, const JsonValue& old,
                              WorkBudget& steps) {
  UnchangedFinder finder(steps);
  finder.Compare(&shape, value, old);
  UnchangedValues unchanged;
  unchanged.outermost.insert(finder.found().begin(), finder.found().end());
  return unchanged;
}

std::string ListKeyOf(const Shape& list, const JsonValue& element) {
  if (list.list_type == ListType::kSet || !element.is_object()) {
    return CanonicalJson(element);
  }
  std::string key;
  for (const std::string& name : list.list_keys) {
    const JsonValue* part = element.get_object().if_contains(name);
    key += (key.empty() ? "" : ", ") + name + "=";
    key += part == nullptr ? "" : CanonicalJson(*part);
  }
  return key;
}

}  // namespace api
