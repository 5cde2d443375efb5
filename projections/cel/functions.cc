#include "projections/cel/functions.h"

#include <algorithm>

#include "engine/base/status_macros.h"
#include "engine/base/utf8.h"
#include "projections/cel/conversions.h"
#include "projections/cel/json.h"
#include "projections/cel/library.h"
#include "projections/cel/wrong_kind.h"

namespace projections::cel {
namespace {

Outcome Size(const Args& args) {
  const Value& value = args[0];
  switch (value.kind()) {
    case Value::Kind::kText:
      RETURN_IF_ERROR(args.budget.SpendOverhead(value.text().size() / kScannedBytesPerStep));
      return IntValue(engine::CountCharacters(value.text()));
    case Value::Kind::kBytes:
      return IntValue(value.bytes().size());
    case Value::Kind::kList:
      return IntValue(value.list().size());
    case Value::Kind::kMap:
      return IntValue(value.map().size());
    default:
      return WrongKind("size()", value);
  }
}

// dig(value, "a.b.0.c") returns null if the path does not exist.
Outcome Dig(const Args& args) {
  RETURN_IF_ERROR(args.budget.SpendOverhead(ByteLength(args[1]) / kScannedBytesPerStep));
  const Value* at = &args[0];
  std::string_view rest = args[1].text();
  while (true) {
    RETURN_IF_ERROR(args.budget.Spend(1));
    const std::size_t dot = std::min(rest.find('.'), rest.size());
    const std::string_view step = rest.substr(0, dot);
    const Value* next = nullptr;
    if (at->kind() == Value::Kind::kMap) {
      const auto found = at->map().find(step);
      next = found == at->map().end() ? nullptr : &found->second;
    } else if (at->kind() == Value::Kind::kList) {
      const auto index = ParseNumber<std::uint64_t>(step);
      next = index.ok() && index->natural() < at->list().size() ? &at->list()[index->natural()]
                                                                : nullptr;
    }
    if (next == nullptr) {
      return Value();
    }
    if (dot == rest.size()) {
      return *next;
    }
    at = next;
    rest.remove_prefix(dot + 1);
  }
}

// The length is not known in advance but has a limit, so this pays afterwards, also for a failure.
Outcome ToJson(const Args& args) {
  std::string json;
  const absl::Status written = AppendJson(args[0], kMaxJsonBytes, json);
  RETURN_IF_ERROR(args.budget.SpendOverhead(json.size() / kBytesPerStep));
  RETURN_IF_ERROR(written);
  return Value(std::move(json));
}

bool IsZero(const Value& value) {
  switch (value.kind()) {
    case Value::Kind::kNull:
      return true;
    case Value::Kind::kBool:
      return !value.boolean();
    case Value::Kind::kText:
    case Value::Kind::kBytes:
      return ByteLength(value) == 0;
    case Value::Kind::kDuration:
      return value.duration() == absl::ZeroDuration();
    case Value::Kind::kTimestamp:
      return value.timestamp() == absl::UniversalEpoch();
    case Value::Kind::kList:
      return value.list().empty();
    case Value::Kind::kMap:
      return value.map().empty();
    case Value::Kind::kOptional:
      return value.optional() == nullptr;
    default:
      return Compare(value, Value(std::int64_t{0})) == std::weak_ordering::equivalent;
  }
}

Outcome HeldValue(const Args& args) {
  if (args[0].optional() == nullptr) {
    return absl::InvalidArgumentError("the optional holds nothing");
  }
  return *args[0].optional();
}

Outcome Unwrap(const Args& args) {
  Value::List held;
  for (const Value& element : args[0].list()) {
    if (element.kind() != Value::Kind::kOptional) {
      return WrongKind(args.function, element);
    }
    if (element.optional() != nullptr) {
      held.push_back(*element.optional());
    }
  }
  return Value(std::move(held));
}

}  // namespace

Library CoreLibrary() {
  return {
      {"size", "*", Size},
      {".size", "*", Size},
      {"dig", "*S", Dig},
      {"toJson", "*", ToJson},
      {"optional.none", "", [](const Args&) -> Outcome { return Value::Nothing(); }},
      {"optional.of", "*", [](const Args& args) -> Outcome { return Value::Something(args[0]); }},
      {"optional.ofNonZeroValue", "*",
       [](const Args& args) -> Outcome {
         return IsZero(args[0]) ? Value::Nothing() : Value::Something(args[0]);
       }},
      {"optional.unwrap", "l", Unwrap},
      {".unwrapOpt", "l", Unwrap},
      {".hasValue", "o",
       [](const Args& args) -> Outcome { return Value(args[0].optional() != nullptr); }},
      {".value", "o", HeldValue},
  };
}

}  // namespace projections::cel
