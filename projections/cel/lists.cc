// Implements the functions of lists and sets, from cel-go and from Kubernetes.

#include <algorithm>
#include <bit>

#include "engine/base/status_macros.h"
#include "projections/cel/functions.h"
#include "projections/cel/library.h"
#include "projections/cel/value_set.h"
#include "projections/cel/wrong_kind.h"

namespace projections::cel {
namespace {

Outcome EndOfList(const Args& args) {
  const Value::List& list = args[0].list();
  if (list.empty()) {
    return Value::Nothing();
  }
  return Value::Something(args.function == ".first" ? list.front() : list.back());
}

// Checks that the elements have an order, and pays for comparing each of them `rounds` times.
absl::Status PrepareOrdering(const Args& args, std::size_t rounds) {
  const Value::List& list = args[0].list();
  for (const Value& element : list) {
    RETURN_IF_ERROR(args.budget.Spend(rounds * (1 + ByteLength(element) / kScannedBytesPerStep)));
    if (!Compare(list.front(), element)) {
      return WrongKinds("the comparison", list.front(), element);
    }
  }
  return absl::OkStatus();
}

bool Precedes(const Value& a, const Value& b) {
  return std::is_lt(*Compare(a, b));
}

Outcome IsSorted(const Args& args) {
  RETURN_IF_ERROR(PrepareOrdering(args, 1));
  return Value(std::ranges::is_sorted(args[0].list(), Precedes));
}

Outcome Sort(const Args& args) {
  RETURN_IF_ERROR(
      PrepareOrdering(args, static_cast<std::size_t>(std::bit_width(args[0].list().size()))));
  Value::List list = args[0].list();
  std::ranges::sort(list, Precedes);
  return Value(std::move(list));
}

Outcome Extreme(const Args& args) {
  RETURN_IF_ERROR(PrepareOrdering(args, 1));
  const Value::List& list = args[0].list();
  if (list.empty()) {
    return absl::InvalidArgumentError("an empty list has no minimum or maximum");
  }
  return args.function == ".min" ? *std::ranges::min_element(list, Precedes)
                                 : *std::ranges::max_element(list, Precedes);
}

Outcome Sum(const Args& args) {
  const Value::List& list = args[0].list();
  Value sum = list.empty() ? IntValue(0) : list.front();
  if (!sum.is_number() && sum.kind() != Value::Kind::kDuration) {
    return WrongKind(".sum()", sum);
  }
  for (std::size_t i = 1; i < list.size(); ++i) {
    ASSIGN_OR_RETURN(sum, Arithmetic(Function::kAdd, sum, list[i]));
  }
  return sum;
}

Outcome IndexOfElement(const Args& args) {
  const Value::List& list = args[0].list();
  for (std::size_t i = 0; i < list.size() && !args.budget.exhausted(); ++i) {
    const std::size_t at = args.function == ".indexOf" ? i : list.size() - 1 - i;
    if (Equal(list[at], args[1], args.budget)) {
      return IntValue(at);
    }
  }
  return IntValue(-1);
}

Outcome Slice(const Args& args) {
  const Value::List& list = args[0].list();
  const std::int64_t start = args[1].integer();
  const std::int64_t end = args[2].integer();
  if (start < 0 || start > end || end > std::ssize(list)) {
    return absl::InvalidArgumentError("the slice is out of range");
  }
  return Value(Value::List(list.begin() + start, list.begin() + end));
}

Outcome Distinct(const Args& args) {
  ValueSet seen({}, args.budget);
  Value::List list;
  for (const Value& element : args[0].list()) {
    if (seen.Insert(element)) {
      list.push_back(element);
    }
  }
  return Value(std::move(list));
}

absl::Status AppendFlat(const Value::List& list, std::int64_t depth, Budget& budget,
                        Value::List& out) {
  RETURN_IF_ERROR(budget.Spend(list.size()));
  for (const Value& element : list) {
    if (depth > 0 && element.kind() == Value::Kind::kList) {
      RETURN_IF_ERROR(AppendFlat(element.list(), depth - 1, budget, out));
    } else {
      out.push_back(element);
    }
  }
  return absl::OkStatus();
}

Outcome Flatten(const Args& args) {
  const std::int64_t depth = args.size() > 1 ? args[1].integer() : 1;
  if (depth < 0) {
    return absl::InvalidArgumentError("the depth is negative");
  }
  Value::List list;
  RETURN_IF_ERROR(AppendFlat(args[0].list(), depth, args.budget, list));
  return Value(std::move(list));
}

Outcome Range(const Args& args) {
  if (args[0].integer() < 0) {
    return absl::InvalidArgumentError("the size is negative");
  }
  RETURN_IF_ERROR(args.budget.Spend(static_cast<std::size_t>(args[0].integer())));
  Value::List list(static_cast<std::size_t>(args[0].integer()));
  for (std::size_t i = 0; i < list.size(); ++i) {
    list[i] = IntValue(i);
  }
  return Value(std::move(list));
}

bool Includes(const Value& all, const Value& some, Budget& budget) {
  return ValueSet(all.list(), budget).ContainsAll(some.list());
}

Outcome Intersects(const Args& args) {
  ValueSet set(args[0].list(), args.budget);
  return Value(
      std::ranges::any_of(args[1].list(), [&](const Value& one) { return set.Contains(one); }));
}

}  // namespace

Library ListLibrary() {
  return {
      {".first", "L", EndOfList},
      {".last", "L", EndOfList},
      {".isSorted", "L", IsSorted},
      {".sort", "L", Sort},
      {".min", "L", Extreme},
      {".max", "L", Extreme},
      {".sum", "l", Sum},
      {".indexOf", "L*", IndexOfElement},
      {".lastIndexOf", "L*", IndexOfElement},
      {".slice", "lii", Slice},
      {".distinct", "l", Distinct},
      {".flatten", "L", Flatten},
      {".flatten", "Li", Flatten},
      {".reverse", "l",
       [](const Args& args) -> Outcome {
         return Value(Value::List(args[0].list().rbegin(), args[0].list().rend()));
       }},
      {"lists.range", "i", Range},
      {"sets.contains", "LL",
       [](const Args& args) -> Outcome { return Value(Includes(args[0], args[1], args.budget)); }},
      {"sets.equivalent", "LL",
       [](const Args& args) -> Outcome {
         return Value(Includes(args[0], args[1], args.budget) &&
                      Includes(args[1], args[0], args.budget));
       }},
      {"sets.intersects", "Ll", Intersects},
  };
}

}  // namespace projections::cel
