// Implements the operators and indexing. arithmetic.cc does the sums.

#include <algorithm>
#include <cmath>

#include "engine/base/status_macros.h"
#include "projections/cel/conversions.h"
#include "projections/cel/functions.h"
#include "projections/cel/value_set.h"
#include "projections/cel/wrong_kind.h"

namespace projections::cel {
namespace {

absl::StatusOr<Value> Relate(Function function, const Value& a, const Value& b) {
  // CEL's specification rounds the largest ints when it orders them against the double 2^63.
  const auto rounds = [](const Value& whole, const Value& real) {
    return whole.kind() == Value::Kind::kInt && real.kind() == Value::Kind::kDouble &&
           real.real() == 0x1p63;
  };
  const auto order = rounds(a, b) || rounds(b, a)
                         ? Compare(Value(NearestDouble(a)), Value(NearestDouble(b)))
                         : Compare(a, b);
  if (!order) {
    const bool is_nan = a.is_number() && b.is_number();
    return is_nan ? absl::StatusOr<Value>(Value(false)) : WrongKinds("the comparison", a, b);
  }
  switch (function) {
    case Function::kLess:
      return Value(*order < 0);
    case Function::kLessOrEqual:
      return Value(*order <= 0);
    case Function::kGreater:
      return Value(*order > 0);
    default:
      return Value(*order >= 0);
  }
}

absl::StatusOr<Value> IsIn(const Value& value, const Value& in, Budget& budget) {
  if (in.kind() == Value::Kind::kMap) {
    RETURN_IF_ERROR(budget.SpendOverhead(ByteLength(value) / kScannedBytesPerStep));
    return Value(FindKey(in.map(), value) != nullptr);
  }
  if (in.kind() != Value::Kind::kList) {
    return WrongKinds("in", value, in);
  }
  return Value(std::ranges::any_of(in.list(), [&](const Value& element) {
    return Equal(value, element, budget) || budget.exhausted();
  }));
}

std::size_t CostOfCopy(const Value& value) {
  return value.kind() == Value::Kind::kList ? value.list().size()
                                            : ByteLength(value) / kBytesPerStep;
}

Value UnionOf(Value::List list, const Value::List& more, Budget& budget) {
  ValueSet seen(list, budget);
  for (const Value& element : more) {
    if (seen.Insert(element)) {
      list.push_back(element);
    }
  }
  return Value::UnorderedList(std::move(list));
}

absl::StatusOr<std::string> MapListKey(const Value& element, const Value::List& keys,
                                       Budget& budget) {
  if (element.kind() != Value::Kind::kMap) {
    return WrongKind("a map list", element);
  }
  std::string identity;
  for (const Value& key : keys) {
    RETURN_IF_ERROR(budget.Spend(1 + ByteLength(key) / kScannedBytesPerStep));
    if (const Value* const part = FindKey(element.map(), key); part != nullptr) {
      RETURN_IF_ERROR(budget.Spend(1 + ByteLength(*part) / kBytesPerStep));
      ASSIGN_OR_RETURN(const std::string text, ScalarText(*part));
      identity.append(part->kind_name()).append(text);
    }
    identity += '\xFF';  // No UTF-8 has this byte.
  }
  return identity;
}

// An element of `b` takes the place of the element with the same keys, or else goes to the end.
absl::StatusOr<Value> MergeByKeys(const Value& a, const Value& b, Budget& budget) {
  std::map<std::string, std::size_t> places;
  Value::List merged;
  for (const Value* side : {&a, &b}) {
    for (const Value& element : side->list()) {
      ASSIGN_OR_RETURN(std::string key, MapListKey(element, *a.list_keys(), budget));
      const std::size_t place = places.emplace(std::move(key), merged.size()).first->second;
      merged.resize(places.size());
      merged[place] = element;
    }
  }
  return Value::UnorderedList(std::move(merged), a.list_keys());
}

}  // namespace

absl::StatusOr<Value> ApplyOperator(Function function, const Value& a, const Value& b,
                                    Budget& budget) {
  switch (function) {
    case Function::kNot:
      if (a.kind() != Value::Kind::kBool) {
        return absl::InvalidArgumentError("! takes a bool");
      }
      return Value(!a.boolean());
    case Function::kNegate:
      return Negate(a);
    case Function::kEqual:
      return Value(Equal(a, b, budget));
    case Function::kDiffer:
      return Value(!Equal(a, b, budget));
    case Function::kLess:
    case Function::kLessOrEqual:
    case Function::kGreater:
    case Function::kGreaterOrEqual:
      RETURN_IF_ERROR(
          budget.SpendOverhead(std::min(ByteLength(a), ByteLength(b)) / kScannedBytesPerStep));
      return Relate(function, a, b);
    case Function::kIn:
      return IsIn(a, b, budget);
    default:
      break;
  }
  RETURN_IF_ERROR(budget.Spend(CostOfCopy(a) + CostOfCopy(b)));
  const bool are_lists = a.kind() == Value::Kind::kList && b.kind() == Value::Kind::kList;
  if (function == Function::kAdd && are_lists && a.is_unordered()) {
    return a.list_keys() == nullptr ? UnionOf(a.list(), b.list(), budget)
                                    : MergeByKeys(a, b, budget);
  }
  return Arithmetic(function, a, b);
}

absl::StatusOr<const Value*> Part(const Value& of, const Value& key) {
  if (of.kind() == Value::Kind::kMap) {
    return FindKey(of.map(), key);
  }
  if (of.kind() != Value::Kind::kList || !key.is_number()) {
    return WrongKinds("the index", of, key);
  }
  const double index = NearestDouble(key);
  if (std::trunc(index) != index || index < 0 || index >= static_cast<double>(of.list().size())) {
    return nullptr;
  }
  return &of.list()[static_cast<std::size_t>(index)];
}

}  // namespace projections::cel
