#include "projections/cel/library.h"

#include <algorithm>

#include <absl/strings/str_format.h>

#include "engine/base/status_macros.h"
#include "engine/base/utf8.h"

namespace projections::cel {
namespace {

bool Accepts(char parameter, const Value& value) {
  switch (parameter) {
    case 'b':
      return value.kind() == Value::Kind::kBool;
    case 'i':
      return value.kind() == Value::Kind::kInt;
    case 't':
      return value.kind() == Value::Kind::kTimestamp;
    case 'd':
      return value.kind() == Value::Kind::kDuration;
    case 'm':
      return value.kind() == Value::Kind::kMap;
    case 'o':
      return value.kind() == Value::Kind::kOptional;
    case 's':
    case 'S':
    case 'p':
      return value.kind() == Value::Kind::kText;
    case 'y':
      return value.kind() == Value::Kind::kBytes;
    case 'l':
    case 'L':
      return value.kind() == Value::Kind::kList;
    case 'U':
      return value.kind_name() == kUrlType;
    case 'I':
      return value.kind_name() == kIpType;
    case 'C':
      return value.kind_name() == kCidrType;
    case 'Q':
      return value.kind_name() == kQuantityType;
    case 'V':
      return value.kind_name() == kSemverType;
    case 'F':
      return value.kind_name() == kNamedFormatType;
    case 'n':
      return value.is_number();
    default:
      return true;
  }
}

std::size_t CostOfPass(char parameter, const Value& value) {
  if (parameter == 'l') {
    return value.list().size();
  }
  return parameter == 'S' || parameter == '*' ? 0 : ByteLength(value) / kBytesPerStep;
}

}  // namespace

Outcome Dispatch(const std::vector<Overload>& overloads, const Args& args) {
  for (const Overload& overload : overloads) {
    if (std::ranges::equal(overload.parameters, args.values, Accepts)) {
      for (std::size_t i = 0; i < args.size(); ++i) {
        RETURN_IF_ERROR(args.budget.Spend(CostOfPass(overload.parameters[i], args[i])));
      }
      return overload.run(args);
    }
  }
  std::string types;
  for (const Value& value : args.values) {
    types.append(types.empty() ? "" : " and ").append(value.kind_name());
  }
  return absl::InvalidArgumentError(absl::StrFormat("%s() does not take %s", args.function, types));
}

std::string Excerpt(std::string_view text) {
  std::size_t end = 100;
  if (text.size() <= end) {
    return std::string(text);
  }
  while (end > 0 && engine::IsUtf8Continuation(text[end])) {
    --end;
  }
  return std::string(text.substr(0, end)) + "...";
}

std::string_view TakeUntil(std::string_view& text, char separator) {
  const std::string_view before = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(before.size() + 1, text.size()));
  return before;
}

Value OrderResult(const Args& args, std::weak_ordering order) {
  if (args.function == ".compareTo") {
    return IntValue(int{std::is_gt(order)} - int{std::is_lt(order)});
  }
  return Value(args.function == ".isLessThan" ? std::is_lt(order) : std::is_gt(order));
}

}  // namespace projections::cel
