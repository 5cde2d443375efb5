// Finds the values of a spec that a change leaves as they are stored. These are not validated
// again, which Kubernetes calls ratcheting. Thread-safe; never blocks.

#pragma once

#include <absl/container/flat_hash_set.h>

#include "api/spec_schema/shape.h"

namespace api {

// These point into the new spec. What is inside one of them is not listed.
struct UnchangedValues {
  bool Has(const JsonValue& value) const { return outermost.contains(&value); }

  absl::flat_hash_set<const JsonValue*> outermost;
};

// Members are matched by their names, and the items of a map list by their keys, in any order. Any
// other list is compared as a whole. Items that `steps` does not suffice for count as changed.
UnchangedValues FindUnchanged(const Shape& shape, const JsonValue& value, const JsonValue& old,
                              WorkBudget& steps);

// Returns what identifies an element of a set or map list. Canonical JSON spells equal numbers
// alike.
std::string ListKeyOf(const Shape& list, const JsonValue& element);

}  // namespace api
