// YamlSplicer: writes values into a YAML text in the style of their surroundings.

#pragma once

#include "api/common/json.h"
#include "api/policy/proposals/yaml_layout.h"

namespace api::proposals {

// Spans are those of the text that it was made with, so make one change and then call Finish. The
// caller must check the result. One thread; never blocks.
class YamlSplicer {
 public:
  explicit YamlSplicer(std::string_view text);

  void Replace(const Span& parent, const Span& old, const JsonValue& value);
  // Adds a key to `map`, behind the value `after`, or at the end if that is null.
  void AddMember(const Span& map, const Span* after, const std::string& key,
                 const JsonValue& value);
  void Append(const Span& parent, const Span& list, const JsonArray& entries);
  // REQUIRES: `is_removed` has an element for each entry, and one is false.
  void Remove(const Span& list, const std::vector<bool>& is_removed);

  std::string Finish();

 private:
  // Replaces a range. Ranges must come in the order of the text.
  void Put(std::size_t begin, std::size_t end, std::string_view bytes);
  void PutLinesAfter(std::size_t position, const std::string& lines);
  void PutInFlow(const Span& collection, const JsonValue& more);
  void MoveToLines(const Span& old, const std::string& lines);

  std::size_t LineStart(std::size_t position) const;
  std::size_t LineEnd(std::size_t position) const;
  std::size_t BeforeBlanks(std::size_t position) const;
  // Returns a line break and the indentation of a block collection's entries.
  std::string NewLineIn(const Span& block) const;

  std::string_view text_;
  std::string line_break_ = "\n";
  std::string out_;
  std::size_t copied_ = 0;
};

}  // namespace api::proposals
