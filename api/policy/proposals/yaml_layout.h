// Finds the bytes that each value of a YAML text occupies. Thread-safe; never blocks.

#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace api::proposals {

struct Span {
  enum class Kind { kNull, kAlias, kScalar, kList, kMap };

  Kind kind = Kind::kNull;
  std::size_t lead = 0;   // The `-`, `:` or `,` before the value, if it has one.
  std::size_t start = 0;  // The value's anchor or tag, or else `begin`.
  std::size_t begin = 0;
  std::size_t end = 0;
  bool is_flow = false;
  std::string text;            // A scalar's value.
  std::vector<Span> children;  // In a mapping, keys and values alternate.

  // Returns the value of a key that is written in this mapping, or null.
  const Span* Member(std::string_view key) const;
};

// Returns the documents that are not null. REQUIRES: policy::ParseYaml accepts `text`.
std::vector<Span> LayoutOf(std::string_view text);

}  // namespace api::proposals
