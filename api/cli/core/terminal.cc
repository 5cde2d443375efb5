#include "api/cli/core/terminal.h"

#include <algorithm>
#include <iostream>

#include <unistd.h>

#include "api/cli/core/style.h"
#include "api/common/terminal_text.h"
#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/text.h"
#include "engine/base/utf8.h"

namespace api::cli {
namespace {

bool SeparatesWords(std::string_view character) {
  return (character >= "\t" && character <= "\r") || character == "\xC2\x85" ||
         character == "\u2028" || character == "\u2029";
}

bool IsRowOfTitles(const std::vector<std::string>& row) {
  return std::ranges::all_of(row, [](const std::string& cell) {
    return std::ranges::none_of(cell, [](char c) { return c >= 'a' && c <= 'z'; });
  });
}

std::vector<std::vector<StyledCell>> CellsOfTable(const TableRows& rows, bool is_styled) {
  const engine::Timestamp now = engine::SystemClock().Now();
  const bool has_titles = !rows.empty() && IsRowOfTitles(rows[0]);
  std::vector<std::vector<StyledCell>> table(rows.size());
  for (std::size_t r = 0; r < rows.size(); ++r) {
    const std::vector<std::string>& row = rows[r];
    for (std::size_t i = 0; i < row.size(); ++i) {
      if (!is_styled || (has_titles ? i >= rows[0].size() : row.size() != 2)) {
        table[r].push_back({row[i]});
      } else if ((has_titles ? r : i) == 0) {
        table[r].push_back({row[i], Tone::kTitle});
      } else {
        table[r].push_back(StyleCell(has_titles ? rows[0][i] : row[0], row[i], now));
      }
    }
  }
  return table;
}

}  // namespace

std::string Printable(std::string_view text) {
  std::string printable;
  while (!text.empty()) {
    const std::string_view character = text.substr(0, engine::Utf8SequenceLength(text));
    if (GUARD("cli.printable", !ActsOnTerminal(character))) {
      printable += character;
    } else if (SeparatesWords(character) && !text.starts_with("\r\n")) {
      printable += ' ';
    }
    text.remove_prefix(std::max<std::size_t>(character.size(), 1));
  }
  return printable;
}

std::string PrintableLines(std::string_view text) {
  std::string printable;
  while (!text.empty()) {
    const std::string_view part = text.substr(0, text.find_first_of("\t\n"));
    const std::string_view end = text.substr(part.size(), 1);
    const bool has_return = end == "\n" && part.ends_with('\r');
    printable += Printable(part.substr(0, part.size() - (has_return ? 1 : 0)));
    printable += has_return ? "\r\n" : end;
    text.remove_prefix(part.size() + end.size());
  }
  return printable;
}

void PrintJsonLine(const JsonValue& value, std::ostream& out) {
  std::string text;
  JsonWriter(text).Value(value);
  out << PrintableJson(text) << "\n";
}

void PrintTable(TableRows rows, std::ostream& out) {
  for (std::vector<std::string>& row : rows) {
    for (std::string& cell : row) {
      cell = cell.empty() ? "-" : Printable(cell);
    }
  }
  const std::vector<std::vector<StyledCell>> table = CellsOfTable(rows, IsStyledStream(out));
  std::vector<std::size_t> widths;
  for (const std::vector<StyledCell>& row : table) {
    widths.resize(std::max(widths.size(), row.size()));
    for (std::size_t i = 0; i < row.size(); ++i) {
      widths[i] = std::max(widths[i], engine::CountCharacters(row[i].text));
    }
  }
  for (const std::vector<StyledCell>& row : table) {
    for (std::size_t i = 0; i < row.size(); ++i) {
      const std::size_t gap = widths[i] + 2 - engine::CountCharacters(row[i].text);
      out << Toned(out, row[i].tone, row[i].text)
          << (i + 1 < row.size() ? std::string(gap, ' ') : "\n");
    }
  }
}

absl::Status AskToConfirm(std::string_view question, std::string_view flags) {
  if (isatty(STDIN_FILENO) != 1) {
    return absl::InvalidArgumentError("there is no terminal to ask on; give " + std::string(flags));
  }
  std::cerr << question << " [y/N] " << std::flush;
  std::string line;
  std::getline(std::cin, line);
  const std::string answer = engine::LowerCase(engine::Trim(line, " \t\r"));
  return answer == "y" || answer == "yes" ? absl::OkStatus()
                                          : absl::CancelledError("nothing was changed");
}

}  // namespace api::cli
