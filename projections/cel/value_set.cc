#include "projections/cel/value_set.h"

#include <algorithm>

namespace projections::cel {

ValueSet::ValueSet(const Value::List& values, Budget& budget) : budget_(budget) {
  for (std::size_t i = 0; i < values.size() && !budget.exhausted(); ++i) {
    Insert(values[i]);
  }
}

bool ValueSet::Insert(const Value& value) {
  const std::size_t hash = Hash(value);
  if (Contains(value, hash) || !budget_.Spend(1).ok()) {
    return false;
  }
  values_.emplace(hash, value);
  return true;
}

bool ValueSet::Contains(const Value& value) {
  return Contains(value, Hash(value));
}

bool ValueSet::ContainsAll(const Value::List& values) {
  return std::ranges::all_of(values, [this](const Value& value) { return Contains(value); });
}

bool ValueSet::Contains(const Value& value, std::size_t hash) {
  for (auto [at, end] = values_.equal_range(hash); at != end && !budget_.exhausted(); ++at) {
    if (Equal(at->second, value, budget_)) {
      return true;
    }
  }
  return false;
}

// Equal values have equal hashes, so the hash ignores order and the types of numbers.
std::size_t ValueSet::Hash(const Value& value) {
  if (!budget_.Spend(1 + ByteLength(value) / kScannedBytesPerStep).ok()) {
    return 0;
  }
  std::size_t sum = 0;
  switch (value.kind()) {
    case Value::Kind::kText:
      return std::hash<std::string>()(value.text());
    case Value::Kind::kBytes:
      return std::hash<std::string>()(value.bytes());
    case Value::Kind::kTimestamp:
      return static_cast<std::size_t>(absl::ToUnixMicros(value.timestamp()));
    case Value::Kind::kList:
      for (auto at = value.list().begin(); at != value.list().end() && !budget_.exhausted(); ++at) {
        sum += Hash(*at);
      }
      return sum;
    case Value::Kind::kMap:
      for (auto at = value.map().begin(); at != value.map().end() && !budget_.exhausted(); ++at) {
        sum += Hash(at->second);
      }
      return sum;
    default:
      return value.is_number() ? std::hash<double>()(NearestDouble(value)) : 0;
  }
}

}  // namespace projections::cel
