// Reads JSON without rewriting it. Prompts and responses keep the order of their members and the
// spelling of their numbers and escapes, which ParseJson would change or refuse.
// Thread-safe; never blocks.

#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/status.h>

namespace api::shadow {

inline constexpr std::size_t kMaxBodyDepth = 500;

// Fails with kInvalidArgument. The message quotes nothing of the text.
absl::Status CheckJson(std::string_view text, std::size_t max_depth = kMaxBodyDepth);

// Everything below requires text that is empty or has passed CheckJson.

// Removes the white space between tokens.
std::string CompactJson(std::string_view json);
// Returns the content of a string, or "" for any other value.
std::string Unquote(std::string_view json);
// Returns the elements of an array. Null has none, and any other value is its own only element.
std::vector<std::string_view> RawElements(std::string_view json);
// Calls `take` for the members at every depth, in one pass. It gets the value if that is a string,
// and otherwise only the value's first character.
void ForEachNestedMember(
    std::string_view json,
    const std::function<void(std::string_view quoted_name, std::string_view value)>& take);

// The members point into the text. A value that is not an object has none.
struct RawObject {
  struct Member {
    std::string name;
    std::string_view quoted_name;
    std::string_view value;
  };

  explicit RawObject(std::string_view json);

  // Returns the last value of that name, or "" if it is missing or null.
  std::string_view Find(std::string_view name) const;
  std::string Text(std::string_view name) const { return Unquote(Find(name)); }
  // Returns the largest of the named numbers, limited to the range from 0 to 10^15.
  std::int64_t Largest(std::initializer_list<std::string_view> names) const;

  std::vector<Member> members;
};

}  // namespace api::shadow
