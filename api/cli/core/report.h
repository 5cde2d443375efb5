// Prints a command's JSON result as JSON or as text for people. Thread-safe.

#pragma once

#include <initializer_list>
#include <ostream>
#include <string>
#include <string_view>

#include <absl/status/statusor.h>

#include "api/cli/core/flags.h"
#include "api/common/json.h"

namespace api::cli {

using TextPrinter = void (*)(const JsonValue& result, std::ostream& out);

// Prints the result, or returns its error and prints nothing.
absl::Status PrintResult(const absl::StatusOr<JsonValue>& result, Format format, std::ostream& out,
                         TextPrinter as_text);

// Returns the field at `path` as one printable line. Times lose their fraction, and the items of a
// list or mapping are joined with commas. An item of a list that has a comma is in quotes. In a
// table on a terminal, a time then becomes an age.
std::string Cell(const JsonValue& value, std::string_view path);

struct Column {
  const char* title;
  const char* path;
};

// Prints a table with one row for each item, or the line `if_empty`.
void PrintList(const JsonArray& items, std::initializer_list<Column> columns,
               std::string_view if_empty, std::ostream& out);

// Prints one line for each field that is not empty.
void PrintFields(const JsonValue& value, std::initializer_list<Column> fields, std::ostream& out);

// Prints the member `prURL`.
void PrintPullRequest(const JsonValue& result, std::ostream& out);

}  // namespace api::cli
