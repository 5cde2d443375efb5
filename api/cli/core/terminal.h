// Prints text that came from a server or a policy, and asks for confirmations. Thread-safe.

#pragma once

#include <ostream>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/status.h>

#include "api/common/json.h"

namespace api::cli {

// Removes what a terminal could act on: control characters, marks that reorder or break a line,
// and bytes that are not UTF-8. A tab or a line break becomes a blank.
std::string Printable(std::string_view text);

// Does the same, but keeps tabs and the ends of lines.
std::string PrintableLines(std::string_view text);

// Prints `value` on one line, with escapes for what a terminal could act on.
void PrintJsonLine(const JsonValue& value, std::ostream& out);

using TableRows = std::vector<std::vector<std::string>>;

// Prints aligned columns of printable text, with `-` for an empty cell. A first row in capitals
// has the titles; without one, each row of two cells begins with its title. A terminal gets bold
// titles, ages and colour (style.h).
void PrintTable(TableRows rows, std::ostream& out);

// Asks on standard error, and blocks for the answer. Fails with kCancelled unless that is yes.
// Without a terminal it fails with kInvalidArgument, and tells the user to give `flags` instead.
absl::Status AskToConfirm(std::string_view question, std::string_view flags = "--yes");

}  // namespace api::cli
