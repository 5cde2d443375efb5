// ValueSet finds values by their hashes, so that comparing two lists takes linear time.
// Its answers mean nothing once the budget has run out. One thread uses a set.

#pragma once

#include <map>

#include "projections/cel/value.h"

namespace projections::cel {

class ValueSet {
 public:
  // The budget must outlive the set.
  ValueSet(const Value::List& values, Budget& budget);

  // Returns whether the value is new.
  bool Insert(const Value& value);
  bool Contains(const Value& value);
  bool ContainsAll(const Value::List& values);

 private:
  std::size_t Hash(const Value& value);
  bool Contains(const Value& value, std::size_t hash);

  Budget& budget_;
  std::multimap<std::size_t, Value> values_;
};

}  // namespace projections::cel
