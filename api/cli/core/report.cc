#include "api/cli/core/report.h"

#include <algorithm>

#include <absl/strings/str_format.h>

#include "api/cli/core/terminal.h"
#include "api/common/json_path.h"
#include "engine/base/clock.h"
#include "engine/base/status_macros.h"

namespace api::cli {
namespace {

// People fill these members, so a time in one of them stays as it was typed.
bool HoldsTypedText(std::string_view path) {
  constexpr std::string_view kMembers[] = {"description",   "detail",  "displayName", "hostname",
                                           "justification", "message", "name",        "note",
                                           "owner",         "reason",  "ticket"};
  return std::ranges::count(kMembers, path.substr(path.rfind('.') + 1)) > 0;
}

}  // namespace

absl::Status PrintResult(const absl::StatusOr<JsonValue>& result, Format format, std::ostream& out,
                         TextPrinter as_text) {
  RETURN_IF_ERROR(result.status());
  (format == Format::kJson ? PrintJsonLine : as_text)(*result, out);
  return out.flush() ? absl::OkStatus()
                     : absl::DataLossError("the command ran, but its output could not be written");
}

std::string Cell(const JsonValue& value, std::string_view path) {
  const JsonValue& field = ValueAt(value, path);
  if (field.is_bool()) {
    return field.get_bool() ? "yes" : "no";
  }
  if (field.is_number()) {
    return absl::StrFormat("%.15g", NumberAt(field, ""));
  }
  std::string text = TextAt(field, "");
  if (const auto time = engine::ParseTimestamp(text); time && !HoldsTypedText(path)) {
    return engine::FormatTimestamp({time->micros - time->micros % 1'000'000});
  }
  for (const JsonValue& item : ListAt(field, "")) {
    const std::string name = Cell(item, "");
    const bool has_comma = item.is_string() && name.find(',') != std::string::npos;
    text += (text.empty() ? "" : ", ") + (has_comma ? '"' + name + '"' : name);
  }
  for (const auto& member : MapAt(field, "")) {
    const std::string inner = Cell(member.value(), "");
    text.append(text.empty() ? "" : ", ").append(member.key());
    text += member.value().is_structured() ? " (" + inner + ")" : " " + inner;
  }
  return Printable(text);
}

void PrintList(const JsonArray& items, std::initializer_list<Column> columns,
               std::string_view if_empty, std::ostream& out) {
  if (items.empty()) {
    out << if_empty << "\n";
    return;
  }
  TableRows rows(items.size() + 1);
  for (const Column& column : columns) {
    rows[0].emplace_back(column.title);
    for (std::size_t i = 0; i < items.size(); ++i) {
      rows[i + 1].push_back(Cell(items[i], column.path));
    }
  }
  PrintTable(std::move(rows), out);
}

void PrintFields(const JsonValue& value, std::initializer_list<Column> fields, std::ostream& out) {
  TableRows rows;
  for (const Column& field : fields) {
    if (std::string cell = Cell(value, field.path); !cell.empty()) {
      rows.push_back({field.title, std::move(cell)});
    }
  }
  PrintTable(std::move(rows), out);
}

void PrintPullRequest(const JsonValue& result, std::ostream& out) {
  out << "the change takes effect when someone merges " << Cell(result, "prURL") << "\n";
}

}  // namespace api::cli
