// TextMask hides the secrets in a text, such as a script's output or a string of a spec. It knows
// them by their usual forms (docs/reference/secrets.md), and by the values that it is given.
//
// It works on bytes, because a script's output need not be UTF-8. Thread-compatible; never blocks.
// The time is linear in the size of the text. The search for the given values has a limit, after
// which everything is hidden.

#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "schemas/mask.h"

namespace schemas {

inline constexpr std::size_t kShortestKnownValue = 4;

class TextMask {
 public:
  // Each line of each of the `values` is hidden wherever it appears, unless it is so short or
  // common that this would garble the text.
  explicit TextMask(SensitiveWords words, const std::vector<std::string>& values = {});
  // Stands in where the values are needed and could not be found out.
  static TextMask HidingAll(SensitiveWords words);

  const SensitiveWords& words() const { return words_; }
  bool has_values() const { return !whole_values_.empty(); }
  // Whether the text is one of the values, however short that is.
  bool IsValue(std::string_view text) const { return whole_values_.contains(text); }

  // Masks the next line of a stream, which has no line feed. A secret may go on in later lines.
  std::string Line(std::string_view line);
  // Masks a whole text, and keeps the number of its lines.
  std::string Text(std::string_view text);
  // Returns the parts that Text hides.
  std::vector<std::string> SecretsIn(std::string_view text);

 private:
  // Each has the offsets at which a secret begins and ends.
  using Spans = std::vector<std::pair<std::size_t, std::size_t>>;

  // What the earlier lines have left open.
  struct Open {
    bool is_private_key = false;
    char quote = 0;
    std::optional<std::size_t> block_indent = {};  // Lines that are indented more are a secret.
    bool is_pair = false;  // The last words were `name` and a secret's name, so `value` may follow.
  };

  // These two return spans that are in order and do not touch.
  Spans FindInText(std::string_view text);
  Spans FindInLine(std::string_view line);
  void FindAfterNames(std::string_view line, Spans& spans);
  // Both take the offsets of a secret's name, and return the offset at which the search goes on.
  static std::size_t FindToken(std::string_view line, std::size_t begin, std::size_t end,
                               Spans& spans);
  std::size_t NoteOpenValue(std::string_view line, std::size_t begin, std::size_t end);
  static std::string Hide(std::string_view text, const Spans& spans);

  SensitiveWords words_;
  std::set<std::string> values_;
  std::set<std::string, std::less<>> whole_values_;
  std::size_t searched_bytes_ = 0;
  Open open_;
};

// These work like their namesakes in mask.h, and also hide the values that `texts` was given: in
// texts, as numbers, and as the keys of an object.
engine::JsonValue MaskOf(const engine::JsonValue& value, TextMask& texts,
                         const engine::JsonValue& passwords = nullptr);
std::string MaskJson(std::string_view json, TextMask& texts,
                     const engine::JsonValue& passwords = nullptr);

}  // namespace schemas
