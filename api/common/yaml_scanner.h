// Moves through a YAML text and decodes its scalars, for yaml.cc alone. It throws YamlError, which
// ReadYaml catches. One thread; never blocks.

#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace api {

[[noreturn]] void ThrowInvalidYaml(int line, std::string_view cause);

class YamlScanner {
 public:
  explicit YamlScanner(std::string_view text);

  int line() const { return at_.line; }
  int column() const { return static_cast<int>(at_.index - at_.line_start); }
  // Returns the position within the constructor's text.
  std::uint32_t Offset() const;

  // Returns LF for every kind of line break, and NUL at the end.
  char Peek(std::size_t ahead = 0) const {
    return at_.index + ahead < text_.size() ? text_[at_.index + ahead] : '\0';
  }
  bool AtAnyOf(std::string_view set) const { return set.find(Peek()) != std::string_view::npos; }
  // Returns whether `mark` is next and is not the start of a word.
  bool AtIndicator(char mark, bool in_flow = false) const;
  // Returns whether `word` is next and starts its line.
  bool AtMarker(std::string_view word) const;
  bool AtDocumentEnd() const;
  bool AtLineEnd() const { return Peek() == '\n' || Peek() == '\0' || Peek() == '#'; }
  // Returns whether an entry of a block mapping starts here. It does not move.
  bool AtKey();
  std::string_view BlanksBefore() const;
  bool IsFirstInLine() const { return BlanksBefore().size() == at_.index - at_.line_start; }

  void Advance(std::size_t count = 1);
  std::string_view TakeBlanks();
  std::string_view TakeRestOfLine();
  // Skips white space and comments.
  void SkipGap();
  std::string_view TakeWord(bool in_flow);
  // Takes an anchor, an alias or a tag, with its first character.
  std::string_view TakeName();

  // These stop behind the scalar's last character. `indent` is the column of the enclosing block.
  std::string TakePlain(int indent, bool in_flow);
  std::string TakeQuoted();
  std::string TakeBlock(int indent);

 private:
  struct Cursor {
    std::size_t index = 0;
    std::size_t line_start = 0;
    int line = 1;
  };

  std::string_view Rest() const { return std::string_view(text_).substr(at_.index); }
  std::string_view Since(const Cursor& from) const;
  bool EndsWord(std::size_t ahead, bool in_flow) const;
  int LeadingSpaces() const;
  void RefuseNoBreakIndent() const;
  std::size_t SkipLineBreaks();
  std::string_view TakePlainLine(bool in_flow);
  std::uint32_t TakeHex(std::size_t digits);
  std::uint32_t TakeEscape();
  int DetectBlockIndent(int least);
  std::string TakeBlockLines(int indent, bool folds, char chomping);

  std::string text_;
  std::vector<std::uint32_t> dropped_;  // For each byte that `text_` lacks, the index after it.
  Cursor at_;
};

}  // namespace api
