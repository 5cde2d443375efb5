#include "api/cli/terminal.h"

#include <algorithm>

#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/utf8.h"

namespace api::cli {
namespace {

// UTF-8 sorts like its code points.
bool IsControlCharacter(std::string_view character) {
  return character < " " || (character >= "\x7F" && character < "\u00A0") ||
         (character > "\u2027" && character < "\u202F") ||
         (character > "\u2065" && character < "\u206A");
}

}  // namespace

std::string Printable(std::string_view text) {
  std::string printable;
  while (!text.empty()) {
    const std::string_view character = text.substr(0, engine::Utf8SequenceLength(text));
    if (GUARD("cli.printable", !IsControlCharacter(character))) {
      printable += character;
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
    printable += Printable(part);
    printable += end == "\n" && part.ends_with('\r') ? "\r\n" : end;
    text.remove_prefix(part.size() + end.size());
  }
  return printable;
}

void PrintJsonLine(const JsonValue& value, std::ostream& out) {
  std::string text;
  JsonWriter(text).Value(value);
  out << Printable(text) << "\n";
}

void PrintTable(TableRows rows, std::ostream& out) {
  std::vector<std::size_t> widths;
  for (std::vector<std::string>& row : rows) {
    widths.resize(std::max(widths.size(), row.size()));
    for (std::size_t i = 0; i < row.size(); ++i) {
      row[i] = row[i].empty() ? "-" : Printable(row[i]);
      widths[i] = std::max(widths[i], engine::CountCharacters(row[i]));
    }
  }
  for (const std::vector<std::string>& row : rows) {
    for (std::size_t i = 0; i + 1 < row.size(); ++i) {
      out << row[i] << std::string(widths[i] + 2 - engine::CountCharacters(row[i]), ' ');
    }
    out << row.back() << "\n";
  }
}

}  // namespace api::cli
