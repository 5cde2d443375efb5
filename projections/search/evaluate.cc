#include "projections/search/evaluate.h"

#include <algorithm>
#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include <absl/strings/str_format.h>

#include "engine/base/text.h"
#include "projections/search/json_scan.h"
#include "projections/search/like.h"
#include "schemas/codec.h"

namespace projections::search {
namespace {

// A cell holds the value of a resource's field, in the type that a test compares.
using Cell = std::variant<std::monostate, std::string_view, Decimal, engine::Timestamp>;

std::strong_ordering Compare(const Cell& cell, const Value& value) {
  if (const auto* text = std::get_if<std::string>(&value)) {
    return std::get<std::string_view>(cell).compare(*text) <=> 0;
  }
  if (const auto* number = std::get_if<Decimal>(&value)) {
    return std::get<Decimal>(cell) <=> *number;
  }
  return std::get<engine::Timestamp>(cell) <=> std::get<engine::Timestamp>(value);
}

bool Holds(const Test& test, const Cell& cell) {
  const auto compare = [&](std::size_t i) { return Compare(cell, test.values[i]); };
  switch (test.op) {
    case Operator::kEq:
      return compare(0) == 0;
    case Operator::kNe:
      return compare(0) != 0;
    case Operator::kLt:
      return compare(0) < 0;
    case Operator::kLe:
      return compare(0) <= 0;
    case Operator::kGt:
      return compare(0) > 0;
    case Operator::kGe:
      return compare(0) >= 0;
    case Operator::kBetween:
      return compare(0) >= 0 && compare(1) <= 0;
    case Operator::kIn:
      return std::ranges::any_of(test.values,
                                 [&cell](const Value& value) { return Compare(cell, value) == 0; });
    case Operator::kLike:
      return IsLike(std::get<std::string_view>(cell), std::get<std::string>(test.values[0]));
    case Operator::kILike:
      return IsLike(engine::LowerCase(std::get<std::string_view>(cell)),
                    engine::LowerCase(std::get<std::string>(test.values[0])));
    case Operator::kIsNull:
      break;
  }
  return false;
}

Truth TruthOfCell(const Test& test, const Cell& cell) {
  const bool is_absent = std::holds_alternative<std::monostate>(cell);
  if (test.op == Operator::kIsNull) {
    return TruthOf(is_absent);
  }
  return is_absent ? Truth::kUnknown : TruthOf(Holds(test, cell));
}

Cell NumberCell(std::string_view text) {
  auto number = Decimal::Parse(text);
  return number ? Cell(*std::move(number)) : Cell();
}

bool AsksForOrder(const Test& test) {
  return test.op == Operator::kLt || test.op == Operator::kLe || test.op == Operator::kGt ||
         test.op == Operator::kGe || test.op == Operator::kBetween;
}

bool HasDot(std::string_view text) {
  return text.find('.') != std::string_view::npos;
}

bool IsAmbiguousForString(const Test& test, std::string_view stored) {
  return AsksForOrder(test) && IsOfNumbers(test) && HasDot(stored);
}

bool IsAmbiguousForNumber(const Test& test) {
  return AsksForOrder(test) && std::ranges::any_of(test.values, [](const Value& value) {
           const auto* text = std::get_if<std::string>(&value);
           return text != nullptr && HasDot(*text);
         });
}

class Row {
 public:
  Row(const ResourceEntry& entry, const StatusesImage* statuses,
      const StatusEntry* conditions = nullptr)
      : entry_(entry), statuses_(statuses), conditions_(conditions) {}

  Truth Judge(const Test& test) const {
    if (test.field.kind == FieldKind::kSpec) {
      return TruthOfMember(test, FindMember(schemas::Text(entry_.table().spec()), test.field.path));
    }
    Cell cell = Read(test.field);
    if (const auto* label = std::get_if<std::string_view>(&cell);
        label != nullptr && IsOfNumbers(test)) {
      if (IsAmbiguousForString(test, *label)) {
        return Truth::kAmbiguous;
      }
      cell = NumberCell(*label);
      // A label that is no number differs from every number.
      if (std::holds_alternative<std::monostate>(cell)) {
        return TruthOf(test.op == Operator::kNe);
      }
    }
    return TruthOfCell(test, cell);
  }

 private:
  Cell Read(const Field& field) const {
    switch (field.kind) {
      case FieldKind::kColumn:
        return ReadColumn(field.column);
      case FieldKind::kLabel:
        return ReadLabel(field.name);
      default:
        return ReadCondition(field);
    }
  }

  Cell ReadColumn(ResourceColumn column) const {
    const ColumnValue value = ValueOf(entry_, column);
    if (value.absent) {
      return {};
    }
    switch (column) {
      case ResourceColumn::kGeneration:
        return Decimal(value.number);
      case ResourceColumn::kCreatedTime:
      case ResourceColumn::kUpdatedTime:
      case ResourceColumn::kDeletedTime:
        return engine::Timestamp{value.number};
      default:
        return value.text;
    }
  }

  Cell ReadLabel(std::string_view key) const {
    const auto value = LabelOf(entry_, key);
    return value ? Cell(*value) : Cell();
  }

  Cell ReadCondition(const Field& field) const {
    const StatusEntry* status = statuses_ == nullptr ? conditions_ : statuses_->Find(entry_.id());
    const auto* condition = status == nullptr ? nullptr : status->FindCondition(field.name);
    if (condition == nullptr) {
      return {};
    }
    switch (field.kind) {
      case FieldKind::kConditionLastUpdated:
        return engine::Timestamp{condition->last_updated_time()};
      case FieldKind::kConditionLastTransition:
        return engine::Timestamp{condition->last_transition_time()};
      case FieldKind::kConditionObservedGeneration:
        return Decimal(condition->observed_generation());
      default:
        return StatusText(condition->status());
    }
  }

  static std::string_view StatusText(schemas::ConditionStatus status) {
    switch (status) {
      case schemas::ConditionStatus::kTrue:
        return "True";
      case schemas::ConditionStatus::kFalse:
        return "False";
      default:
        return "Unknown";
    }
  }

  const ResourceEntry& entry_;
  const StatusesImage* statuses_;
  const StatusEntry* conditions_;  // They count if there is no image.
};

}  // namespace

bool IsOfNumbers(const Test& test) {
  return !test.values.empty() && std::holds_alternative<Decimal>(test.values.front());
}

Truth TruthOfTest(const Test& test, const ResourceEntry& entry, const StatusesImage* statuses) {
  return Row(entry, statuses).Judge(test);
}

Truth TruthOfMember(const Test& test, const JsonSlice& member) {
  if (member.kind == JsonKind::kMissing || member.kind == JsonKind::kNull) {
    return TruthOfCell(test, {});
  }
  std::string scratch;
  const bool is_string = member.kind == JsonKind::kString;
  const std::string_view text = is_string ? TextOf(member, scratch) : member.text;
  if (is_string ? IsAmbiguousForString(test, text)
                : member.kind == JsonKind::kNumber && IsAmbiguousForNumber(test)) {
    return Truth::kAmbiguous;
  }
  return TruthOfCell(test, IsOfNumbers(test) ? NumberCell(text) : Cell(text));
}

Truth TruthOfSearchWith(const Node& node, const ResourceEntry& entry,
                        const StatusEntry* conditions) {
  return TruthOfTree(
      node, [&](const Node& test) { return Row(entry, nullptr, conditions).Judge(test.test); });
}

std::string ExplainAmbiguity(std::string_view id) {
  return absl::StrFormat(
      "for the resource %s, the search orders a number and a string with a dot, which could be a "
      "version or a decimal; store numbers as numbers and compare them without quotes, or list the "
      "versions with `in`",
      id);
}

}  // namespace projections::search
